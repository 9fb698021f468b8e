# The arbiter's image. hack/image.sh prepares the build context.
FROM scratch
ARG TARGETOS=linux
ARG TARGETARCH
ARG VERSION=dev
ARG REVISION=
LABEL org.opencontainers.image.title="Quorate arbiter" \
      org.opencontainers.image.description="A tie-breaking vote for Quorate clusters" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.source="https://github.com/quorate/quorate" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION"
ENV PATH=/usr/local/bin
COPY $TARGETOS/$TARGETARCH/ /usr/local/bin/
COPY empty /var/lib
COPY --chown=65532:65532 empty /var/lib/quorate-arbiter
VOLUME /var/lib/quorate-arbiter
EXPOSE 3344
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/quorate-arbiter"]
CMD ["serve"]
