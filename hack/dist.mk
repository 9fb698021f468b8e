# Release artifacts (docs/install.md). The Makefile includes this file.

##@ Release

DIST_VARIABLES = VERSION='$(VERSION)' IMAGE='$(IMAGE)' DOWNLOAD_URL='$(DOWNLOAD_URL)' PLATFORMS='$(PLATFORMS)'

.PHONY: dist
dist: ## Build the release artifacts into dist/ (VERSION=v1.2.3 IMAGE=registry.example/quorate DOWNLOAD_URL=https://... PLATFORMS=linux/amd64,...).
	@$(DIST_VARIABLES) hack/dist.sh

.PHONY: packages
packages: build ## Build only the quorate and quorate-arbiter debs, for this machine and uncompressed, into bin/packages.
	@VERSION='$(VERSION)' hack/packages.sh

# The rolling upgrade test installs these.
.PHONY: packages-next
packages-next: packages
	@VERSION=v999.0.0 hack/packages.sh $(BIN)/packages/next $(BIN)/.build-next

test-dist: SUITE_VARIABLES = $(DIST_VARIABLES)

.PHONY: dist-test-tools
dist-test-tools:
	@hack/setup.sh buildah:/usr/bin/buildah zip:/usr/bin/zip rpm:/usr/bin/rpm openssl:/usr/bin/openssl

# A lab with systemd hosts packages the agent as root. Build nfpm beforehand, so that the user owns the tool cache.
.PHONY: nfpm
stock-host: nfpm
nfpm:
	@. hack/env.sh && . hack/dist-package.sh && build_nfpm
