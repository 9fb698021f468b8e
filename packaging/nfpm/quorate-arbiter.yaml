# The arbiter's deb and rpm packages. hack/dist-package.sh adds the version and the architecture.
name: quorate-arbiter
maintainer: Quorate <maintainers@quorate.io>
homepage: https://quorate.io
license: Apache-2.0
section: admin
priority: optional
description: |-
  failover clustering for bare-metal Linux hosts, the arbiter
  Gives Quorate clusters a tie-breaking vote. Install it on a small machine that
  is not a host of these clusters, and run "quorate-arbiter add NAME".
depends: [systemd]
contents:
- {src: "${BINARY}/arbiter", expand: true, dst: /usr/bin/quorate-arbiter, file_info: {mode: 0755}}
- {src: cmd/arbiter/quorate-arbiter.service, dst: /usr/lib/systemd/system/quorate-arbiter.service, file_info: {mode: 0644}}
- {dst: /usr/share/doc/quorate-arbiter, type: dir, file_info: {mode: 0755}}
- {src: "${BINARY}/arbiter.licenses", expand: true, dst: /usr/share/doc/quorate-arbiter/THIRD-PARTY-LICENSES, file_info: {mode: 0644}}
- {src: packaging/deb/copyright, dst: /usr/share/doc/quorate-arbiter/copyright, packager: deb, file_info: {mode: 0644}}
- {src: LICENSE, dst: /usr/share/doc/quorate-arbiter/LICENSE, type: license, packager: rpm, file_info: {mode: 0644}}
scripts: {postinstall: packaging/arbiter/postinstall, preremove: packaging/arbiter/preremove, postremove: packaging/arbiter/postremove}
