# Quorate. `make help` lists the targets.
SHELL := /bin/bash
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:

BIN := $(CURDIR)/bin
export KUBEBUILDER_ASSETS := $(BIN)/controlplane
export QUORATE_BIN := $(BIN)
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
# One way to compile for binaries, tests and checks, or a new machine compiles all of Kubernetes' packages twice. The tag leaves a page of
# gRPC's out that nobody serves, and with it what keeps programs large (TestAgentIsSmall).
export CGO_ENABLED ?= 0
export GOFLAGS ?= -trimpath -tags=grpcnotrace
GO_BUILD := go build -ldflags '-s -w -X github.com/quorate/quorate/pkg/version.Version=$(VERSION)'
# The lab makes namespaces, mounts and loop devices: its targets run as root, through sudo if need be.
SUDO := $(shell [ "$$(id -u)" -eq 0 ] || echo sudo -E env "PATH=$$PATH")
# The pure packages: no I/O, so they are tested with the race detector's cost left out and in seconds.
PURE := ./pkg/model/... ./pkg/membership/... ./pkg/quorum/... ./pkg/policy/... ./pkg/lifecycle/... ./pkg/fenceplan/... ./pkg/snapshot/... ./pkg/status/... ./pkg/validation/... ./pkg/decision/... ./pkg/whatif/... ./pkg/impact/... ./pkg/manifest/... ./pkg/nearest/... ./pkg/importer/...
N ?= 5
# Runs stages of hack/test-stages.sh with their long tests.
LONG := QUORATE_TEST_FULL=1 hack/test.sh

.PHONY: help
help: ## List the targets.
	@awk 'BEGIN {FS = ":.*## "} /^[a-z0-9-]+:.*## / {printf "  %-22s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

##@ Run

HOSTS ?= plain

.PHONY: demo
demo: ## Set up and watch real failovers (HOSTS=kubelet installs with Helm on real kubelets; KEEP=1 leaves the lab running).
	@VERSION='$(VERSION)' hack/lab.sh '$(HOSTS)'
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab demo $(if $(filter kubelet,$(HOSTS)),--pods) $(if $(filter-out 0 no false,$(KEEP)),--keep)

.PHONY: lab
lab: ## Install and build only what quorate-lab and the tutorial need (HOSTS=kubelet: also what runs pods).
	@VERSION='$(VERSION)' hack/lab.sh '$(HOSTS)'

.PHONY: build
build: ## Build the binaries into bin/. Installs nothing and needs no root.
	@VERSION='$(VERSION)' hack/build.sh

.PHONY: preflight
preflight: ## Check that this machine can run the tests: root, kernel features and disk space.
	@hack/preflight.sh test

.PHONY: deb
deb: build ## Build the agent's Debian package into dist/, for hosts that are not Kubernetes nodes.
	@VERSION='$(VERSION)' hack/deb.sh

.PHONY: setup
setup: ## Install the Debian packages that the lab and the tests use.
	@hack/setup.sh

.PHONY: servers
servers: ## Install Samba, NFS-Ganesha, CUPS and their clients, for the share and workload suites.
	@hack/setup.sh servers

.PHONY: controlplane
controlplane: setup ## Build etcd, kube-apiserver and kubectl once (cached between checkouts).
	@hack/controlplane.sh

.PHONY: kubelet
kubelet: setup ## Build kubelet, scheduler, controller manager and helm once, for labs whose hosts run pods (quorate-lab up --kubelet).
	@hack/setup.sh containernetworking-plugins:/usr/lib/cni/bridge
	@hack/controlplane.sh kubelet helm

.PHONY: helm
helm: setup ## Build helm once, into bin/controlplane.
	@hack/controlplane.sh helm

.PHONY: vm
vm: setup ## Build the emulated guest once (cached between checkouts), and bin/quorate-vm, which runs things in it.
	@hack/vm.sh
	@$(GO_BUILD) -o $(BIN)/quorate-vm ./test/vm/quorate-vm

.PHONY: stock-host
stock-host: setup ## Build the Debian root file system for quorate-lab up --systemd once (cached between checkouts).
	@hack/stock-host.sh

.PHONY: image
image: ## Build the container image into bin/quorate-image.tar, with a bill of materials (IMAGE=quorate:dev PLATFORMS=linux/amd64,linux/arm64).
	@VERSION='$(VERSION)' IMAGE='$(IMAGE)' PLATFORMS='$(PLATFORMS)' hack/image.sh

include hack/dist.mk

##@ Test

.PHONY: test
test: preflight build controlplane helm vm stock-host ## Set everything up and run the short suite: unit, simulation, API, and a selection in guest and lab (STAGES=... picks stages).
	@hack/test.sh $(STAGES)

.PHONY: test-unit
test-unit: ## Only the tests that need no API server, no root and no lab.
	@go test $(PURE) ./pkg/heartbeat/... ./api/...

.PHONY: test-e2e
test-e2e: build controlplane ## Only the end-to-end tests on the lab (RUN=name picks some).
	@$(SUDO) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) QUORATE_BIN=$(BIN) go test ./test/e2e ./test/e2e/twonode ./test/e2e/hyper ./test/e2e/spare ./test/e2e/postgres -p 1 -count=1 -timeout 25m -v $(if $(RUN),-run '$(RUN)')

.PHONY: test-installed
test-installed: build kubelet image ## Only the tests of an installation with helm on hosts that run pods (RUN=name picks some).
	@VERBOSE=1 $(LONG) e2e:installed

.PHONY: test-compat
test-compat: build controlplane helm ## Check stored and wire formats, CRDs, chart values and the Go API against the last release.
	@$(SUDO) hack/compat.sh

.PHONY: test-upgrade
test-upgrade: build controlplane vm ## Only the tests of a rolling upgrade from the last release (QUORATE_UPGRADE_FROM=commit picks another).
	@VERBOSE=1 QUORATE_TEST_FULL=1 hack/test.sh e2e:upgrade

.PHONY: test-autonomy
test-autonomy: build controlplane ## Only the lab's tests with the control plane on the hosts that die, or gone (RUN=name picks some).
	@VERBOSE=1 $(LONG) e2e:hyper

.PHONY: test-postgres-failover
test-postgres-failover: build controlplane ## PostgreSQL on a shared disk, a client that writes, and power cuts: no acknowledged row is lost (CUTS=20).
	@VERBOSE=1 TIMEOUT=60m QUORATE_POWER_CUTS=$(or $(CUTS),20) $(LONG) e2e:postgres

.PHONY: test-mishaps
test-mishaps: build controlplane stock-host ## PostgreSQL on stock hosts through every mishap, then 50 at random with power cuts (SEED=1, RUN=name picks some).
	@VERBOSE=1 QUORATE_MISHAP_SEED=$(SEED) $(LONG) e2e:mishaps

.PHONY: test-migration
test-migration: build controlplane ## Follow the migration guide on stock hosts that run Pacemaker: handover, way back and host failures.
	@hack/stock-host.sh pacemaker
	@VERBOSE=1 $(LONG) e2e:migration

.PHONY: test-resilience
test-resilience: build controlplane vm ## Restored and lost etcd, storage pauses, blackouts and failover without a control plane, on the lab and in the guest (RUN=name picks some).
	@hack/controlplane.sh etcdutl
	@VERBOSE=1 $(LONG) resilience

.PHONY: test-shares
test-shares: build controlplane servers vm ## SMB and NFS shares with real clients, through power cuts (CUTS=20, RUN=name picks some).
	@VERBOSE=1 QUORATE_POWER_CUTS=$(or $(CUTS),20) $(LONG) shares

.PHONY: test-workloads
test-workloads: build controlplane servers vm stock-host ## Checkpoints, network names, custom types, clusters of containers and the samples (RUN=name picks some).
	@VERBOSE=1 $(LONG) workloads

REPLICATED_SUITES := test-replicated-postgres test-replicated-postgres-servers test-replicated-ocf test-replicated-drbd test-replicated-drbd-input

.PHONY: test-replicated $(REPLICATED_SUITES)
test-replicated: ## Replicated data through power cuts and partitions, judged from the clients' history: the five parts below.
	@hack/test-full.sh $(REPLICATED_SUITES)

test-replicated-postgres: build controlplane ## The replicated PostgreSQL sample on local disks (SEED=1, FAULTS=42, RUN=name picks some).
	@VERBOSE=1 QUORATE_FAULT_SEED=$(SEED) QUORATE_FAULTS=$(FAULTS) $(LONG) e2e:replicated/postgres

test-replicated-postgres-servers: build controlplane ## The PostgreSQL type against real servers, without a cluster (RUN=name picks some).
	@VERBOSE=1 $(LONG) replicated:postgres/servers

test-replicated-ocf: build controlplane ## Unmodified promotable OCF agents (RUN=name picks some).
	@VERBOSE=1 $(LONG) replicated:ocf

test-replicated-drbd: build controlplane vm ## ReplicatedDisk through power cuts and partitions, in two emulated guests (RUN=name picks some).
	@VERBOSE=1 RUN='$(or $(RUN),TestFaults)' $(LONG) replicated:drbd

test-replicated-drbd-input: build controlplane vm ## ReplicatedDisk with foreign data, failing disks and diverged copies, in the same guests.
	@VERBOSE=1 RUN='$(or $(RUN),TestBadInput)' $(LONG) replicated:drbd

.PHONY: browser
browser: ## Install Chromium and fonts, for the web console's tests (QUORATE_CHROMIUM=path uses another build).
	@hack/setup.sh browser

.PHONY: test-ui
test-ui: build controlplane servers browser ## The web console in Chromium, and drills, on the lab (RUN=name picks some; SCREENSHOTS=dir saves every view).
	@VERBOSE=1 QUORATE_SCREENSHOTS='$(abspath $(SCREENSHOTS))' $(LONG) ui

.PHONY: screenshot
screenshot: build controlplane servers ## Regenerate docs/console.svg: the console's overview after a failover in the lab.
	@hack/setup.sh browser poppler-utils:/usr/bin/pdftocairo
	@QUORATE_PICTURE=$(CURDIR)/docs/console.svg RUN=TestConsoleShareFailover hack/test.sh e2e:ui

.PHONY: test-vm
test-vm: build vm ## Only the tests that need real disks, NFS or watchdogs, in an emulated guest (RUN=regexp, PACKAGES=...).
	@hack/test.sh guest

.PHONY: soak
soak: ## Run simulated clusters through random faults and report (SEEDS=2000, FIRST=1, SHRINK=300 runs for each failure).
	@go test ./test/sim/cluster -count=1 -timeout 24h -v -run 'TestCluster$$' -sim.keep-going -sim.seeds $(or $(SEEDS),2000) -sim.first $(or $(FIRST),1) -sim.shrink $(or $(SHRINK),300)

.PHONY: sim-mutants
sim-mutants: ## Disable one rule at a time, and show the violation that detects it (SEEDS=3 for each directed scenario).
	@hack/mutants.sh $(SEEDS)

# The long suites, of at most 25 minutes each. To split a numbered one further, add a number to its list.
LAB_SUITES := $(addprefix test-lab-,1 2)
LAB_PACKAGE_SUITES := $(addprefix test-lab-packages-,1 2 3)
SIM_SUITES := $(addprefix test-sim-cluster-,1 2)
RACE_SUITES := $(addprefix test-race-,1 2 3)
SUITES := test test-long $(LAB_SUITES) $(LAB_PACKAGE_SUITES) test-autonomy test-postgres-failover test-mishaps test-migration test-resilience test-shares test-workloads \
	$(REPLICATED_SUITES) test-ui test-installed test-upgrade test-dist test-vm-long test-sim $(SIM_SUITES) $(RACE_SUITES) test-fuzz

.PHONY: test-full test-long test-vm-long test-sim test-fuzz $(LAB_SUITES) $(LAB_PACKAGE_SUITES) $(SIM_SUITES) $(RACE_SUITES)
test-full: ## Every suite, one after the other; takes hours. docs/development/testing.md lists them.
	@hack/test-full.sh $(SUITES)

test-long: build controlplane helm stock-host ## All packages outside test/e2e, with their long tests.
	@$(LONG) compute system

test-vm-long: build vm ## All tests in the emulated guest, with the long ones.
	@$(LONG) guest

test-sim: ## 10,000 seeds each of the membership and promotion simulations, and the mutants of the cluster simulation.
	@$(LONG) sim sim-mutants

test-fuzz: setup ## Fuzz every parser for 10 s.
	@$(LONG) fuzz

$(LAB_SUITES): test-lab-%: build controlplane
	@$(LONG) lab:$*:$(words $(LAB_SUITES))

$(LAB_PACKAGE_SUITES): test-lab-packages-%: build controlplane helm stock-host
	@$(LONG) lab-packages:$*:$(words $(LAB_PACKAGE_SUITES))

$(SIM_SUITES): test-sim-cluster-%:
	@$(LONG) sim-cluster:$*

$(RACE_SUITES): test-race-%: build controlplane
	@$(LONG) race:$*:$(words $(RACE_SUITES))

.PHONY: mutate
mutate: ## Mutation testing of the decision code: list the changes that no test detects (PACKAGES=policy EVERY=1).
	@go run ./hack/mutate -every $(or $(EVERY),1) $(or $(PACKAGES),quorum lifecycle policy)

.PHONY: fuzz
fuzz: ## Fuzz every parser of outside data for a while each (FUZZTIME=30s).
	@hack/fuzz.sh

.PHONY: bench
bench: bench-policy bench-quorum bench-failover bench-peers bench-mishaps bench-autonomy bench-resources bench-manager bench-nlb bench-shares bench-replicated bench-ui bench-lint ## Run every benchmark.

.PHONY: bench-failover
bench-failover: build controlplane ## Time failovers, moves and restarts in the lab, by phase (N=5 repetitions).
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench --repetitions $(N)

.PHONY: bench-peers
bench-peers: build controlplane ## Compare failovers, moves and idle cost with Pacemaker and keepalived (ARGS='--help' lists the flags).
	@hack/setup.sh pacemaker:/usr/sbin/pacemakerd corosync:/usr/sbin/corosync keepalived:/usr/sbin/keepalived
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench peers $(ARGS)

.PHONY: bench-mishaps
bench-mishaps: build controlplane stock-host ## Measure what reboots, firewall reloads and returning networks and storage cost clients (N=5).
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench --mishaps --repetitions $(N)

.PHONY: bench-autonomy
bench-autonomy: build controlplane ## Time the death of a host that has a part of the control plane, or while there is none (N=5).
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench --autonomy --repetitions $(N)

.PHONY: bench-resources
bench-resources: build controlplane ## Measure each resource type, the cost of 200 groups on one host, and the failover of 1,000 groups.
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench --resources

.PHONY: bench-manager
bench-manager: build controlplane ## Measure the time and memory of a manager, and 'kubectl quorate status', with 64 nodes and 10,000 groups.
	@QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench manager

.PHONY: bench-ui
bench-ui: build controlplane browser ## Measure the web console in Chromium with 64 nodes and 10,000 groups: updates, load time and memory.
	@go run ./test/bench/console

.PHONY: bench-lint
bench-lint: build ## Measure lint, simulate and explain with 1,000 and 10,000 groups, and the refusal of input over the limits.
	@QUORATE_BIN=$(BIN) go run ./test/bench/lint

.PHONY: bench-nlb
bench-nlb: build controlplane ## Measure an address that three hosts share: shares, a host's death, throughput, compared with HAProxy (N=5).
	@hack/setup.sh haproxy:/usr/sbin/haproxy
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench --balancer --repetitions $(N)

.PHONY: bench-shares
bench-shares: build controlplane servers vm ## Measure the file server's failover and throughput, 1,000 shares, and checkpoints (N=5).
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench --shares --repetitions $(N)

.PHONY: bench-replicated
bench-replicated: build controlplane ## Time failover and switchover of replicated PostgreSQL, compared with Patroni (N=5).
	@hack/setup.sh patroni:/usr/bin/patroni python3-etcd:/usr/lib/python3/dist-packages/etcd etcd-server:/usr/bin/etcd
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench --replicated --repetitions $(N)

.PHONY: bench-quorum
bench-quorum: build controlplane ## Time view agreement, heartbeats of 3, 16 and 64 nodes, and two hosts with a disk witness (N=5).
	@$(BIN)/quorate-lab bench quorum
	@$(SUDO) QUORATE_BIN=$(BIN) KUBEBUILDER_ASSETS=$(KUBEBUILDER_ASSETS) $(BIN)/quorate-lab bench --two-nodes --repetitions $(N)

.PHONY: bench-policy
bench-policy: setup build ## Time decisions about 64 nodes and 100 to 30,000 groups, compared with Pacemaker's scheduler.
	@$(BIN)/quorate-lab bench policy

##@ Check

.PHONY: generate
generate: ## Regenerate deep copies, CRDs and apply configurations.
	@hack/generate.sh

.PHONY: verify
verify: setup ## Generated code is current, lint is clean, import rules hold, links in documents resolve.
	@hack/verify.sh

.PHONY: lint
lint: ## Run the linter.
	@hack/lint.sh

.PHONY: fmt
fmt: ## Format the code.
	@gofmt -s -w api cmd controllers internal pkg test hack/controlplane

.PHONY: clean
clean: ## Remove what was built here (not the cache of heavy tools).
	@rm -rf $(BIN)
