# shellcheck shell=bash
# The stages of hack/test.sh. A function stage_foo_bar is the stage foo-bar; foo-bar:x:y passes x and y to it.

# ---- Selections for make test and make test-ci.

# provide TARGET...: sets up what a stage needs beyond the tools of make test.
provide() { [ -n "${QUORATE_TEST_PARTIAL:-}" ] || make --no-print-directory "$@"; }

FAILOVER_TESTS=(TestHostKill TestIsolation)

stage_failover() { only ./test/e2e "${FAILOVER_TESTS[@]}"; }

# Every resource type has an entry in the table of make test-contract. This needs no lab.
stage_contract_table() { only ./test/e2e/contract TestTableIsComplete; }

# Tests in ./test/e2e that docs/guarantees.md cites. CI always runs them.
cited() { tests_in ./test/e2e | grep -Fxf <(grep -oE '\bTest\w+' docs/guarantees.md); }

stage_lab_short() {
  # shellcheck disable=SC2046 # one argument per test
  only ./test/e2e $(cited | grep -vFxf <(printf '%s\n' "${FAILOVER_TESTS[@]}")) TestBadInput \
    TestRecreatedGroupWaitsForFencing TestFailoverToHostsThatCannotFormat
  only ./test/e2e/twonode TestSplitInTheMiddle
  only ./test/e2e/stale TestQuorumLostWithoutManager
}

stage_mishaps_short() {
  provide stock-host
  go_test ./test/e2e/mishaps
}

# Mail servers and webhooks that hang, refuse or limit the rate.
stage_receivers() { go_test ./internal/receiver ./pkg/nodeagent/internal/alerts; }

stage_guest_short() {
  provide vm
  in_guest ./test/vm/reservations ./test/vm/drbd ./pkg/witness/disk ./pkg/resourcetype/{container,internal/gate}
  stage_selinux
  QUORATE_VM="$BIN/vm" only ./test/vm/selffence TestIPMIWatchdog TestIPMIWithoutAction
}

# ---- Packages outside test/e2e. Each is in exactly one of the stages compute, storms, system and tooling.
# The exception is test/structure, which make verify runs.

# These packages keep a core busy. They never run at the same time as tests that depend on the real clock.
COMPUTE='^\./(api|test/(pacemaker|e2e/replicated/history)|pkg/(assessment|autonomy|balance|decision|impact|importer|lifecycle|manifest|membership|overview|policy|quorum|snapshot|status|validation|whatif))(/|$)'

# No automatic failover depends on these, so make test leaves them to make test-ci: the CLI's subcommands, the
# Pacemaker importer, the chart, the packages, the alerts, the scripts, the lab itself and other helpers.
TOOLING='^\./(cmd/kubectl-quorate/internal|hack|packaging|pkg/importer)(/|$)'
TOOLING+='|^\./test/(bench|chart|dist|internal|lab|monitoring|pacemaker|quickstart|vm)(/|$)'

# These take longest. They start first, so that the stage does not end with one of them running alone.
SLOWEST='^\./(cmd/kubectl-quorate/internal/change|controllers|pkg/sharefilter|test/(api|chart|compat|quickstart))$'

# These check deadlines of less than a second. They overlap with each other, but not with API servers and containers.
PUNCTUAL='^\./pkg/(addressguard|guardian|heartbeat|resourcetype/(ipaddress|networkname)|watchdog)$'

# The slow simulations, which search many random seeds or schedules.
SEARCHES='^Test(Storm.*|Cluster|Deterministic|Edits|Explore|Harmless|LastingFaults|Operations|Remedies)$'

compute_packages() { packages ./... | grep -E "$COMPUTE"; }

system_packages() { packages ./... | grep -vE "$COMPUTE|^\./test/(e2e|sim|structure)(/|$)"; }

# compute_test ARGUMENT...: CPU-bound tests run faster when they collect garbage less often.
compute_test() { GOGC=800 GOMEMLIMIT=1GiB go_test "$@"; }

# system_test PACKAGE...: most of these tests wait, so more packages run than there are cores.
system_test() {
  # shellcheck disable=SC2046
  go_test -p $(($(nproc) + 2)) $(printf '%s\n' "$@" | grep -E "$SLOWEST") $(printf '%s\n' "$@" | grep -vE "$SLOWEST")
}

# shellcheck disable=SC2046
stage_compute() { compute_test $(compute_packages | grep -vE "$TOOLING"); }

stage_storms() { compute_test ./test/sim/...; }

# storms-short and storms-search are the two parts of storms. test/sim/balance has only searches.
stage_storms_short() { compute_test ./test/sim ./test/sim/cluster -skip "$SEARCHES"; }

stage_storms_search() {
  compute_test ./test/sim ./test/sim/cluster -run "$SEARCHES"
  # shellcheck disable=SC2046
  compute_test $(packages ./test/sim/... | grep -vxE '\./test/sim(/cluster)?')
}

# shellcheck disable=SC2046
stage_system() {
  local all
  all="$(system_packages | grep -vE "$TOOLING")"
  system_test $(grep -E "$PUNCTUAL" <<<"$all")
  system_test $(grep -vE "$PUNCTUAL" <<<"$all")
}

# shellcheck disable=SC2046
stage_tooling() {
  provide stock-host helm prometheus
  compute_test $(compute_packages | grep -E "$TOOLING")
  system_test $(system_packages | grep -E "$TOOLING" | grep -vxE '\./(packaging|test/lab)')
  # Labs depend on the real clock, so they do not compete with the packages above.
  go_test ./packaging ./test/lab
  gate -- go -C hack/sbom test -json -vet=off -count=1 ./...
}

# The stages above include these tests.
stage_formats() {
  # shellcheck disable=SC2046
  go_test -run '^TestFrozen' $(hack/compat.sh packages | grep -vx ./test/compat)
  go_test ./test/compat
}

# compat:N compares with the last N releases only. Each release's API includes those of the earlier ones.
stage_compat() {
  local version
  for version in $(cut -d' ' -f1 test/compat/releases.txt | tail -n "${1:-+1}"); do
    gate -check "apidiff-$version" -- hack/compat.sh api "$version"
  done
}

MUTANT_PACKAGES=(./internal/sharedwriters ./pkg/membership ./pkg/nodeagent/internal/checkpoint/protocol ./pkg/nodeagent/internal/fencing
  ./pkg/nodeagent/internal/promotion/roles ./pkg/policy ./test/sim ./test/sim/balance ./test/sim/cluster)
MUTANT_TAGS=grpcnotrace,gomailnotpl,mutation
MUTANT_TESTS='^Test(Mutation|Mutants|NoWaitForLostManager)$'

# With a safety rule compiled out, the tests of that rule must notice.
stage_mutants() {
  go_test -tags "$MUTANT_TAGS" -run "$MUTANT_TESTS" "${MUTANT_PACKAGES[@]}"
  # shellcheck disable=SC2016 # the inner shell expands it
  gate -check TestLateWrite-fails-without-enforcement -- "${as_root[@]}" bash -c '
    ! out=$(go test -tags noenforce -vet=off -count=1 -run TestLateWrite ./test/lab/array 2>&1) &&
      [[ $out == *"old owner reached the disk"* ]] || { echo "$out"; exit 1; }'
}

# The race detector watches the agent's concurrent packages, and then real agents during a failover.
stage_race_agent() {
  provide gcc
  # The packages left out here are state machines without goroutines.
  # shellcheck disable=SC2046
  CGO_ENABLED=1 go_test -race $(packages ./pkg/{nodeagent/...,heartbeat,mesh,monitor} | grep -vE '/(protocol|roles)$')
  mkdir -p "$BIN/race"
  ln -f "$BIN"/{kubectl-quorate,quorate-{lab,manager,visits}} "$BIN/race/"
  CGO_ENABLED=1 go_build -race -ldflags "-s -w -X github.com/quorate/quorate/pkg/version.Version=$VERSION" \
    -o "$BIN/race/quorate-agent" ./cmd/agent
  required=TestHostKill go_test -exec "'$ROOT/hack/race-agent.sh'" ./test/e2e -run '^TestHostKill$'
}

# ---- The long suites. Each make target has to finish within 25 minutes.

# named_packages: prints patterns for the packages below test/e2e that the long suites name. Stage lab-packages runs the others.
named_packages() {
  local stage
  echo ./test/e2e
  echo ./test/e2e/contract
  echo ./test/e2e/machines
  for stage in $(hack/suites.sh stages long); do
    if [[ :$stage == *:e2e:* ]]; then
      echo "./test/e2e/${stage#*e2e:}"
    elif [ -d "test/e2e/${stage/://}" ]; then
      echo "./test/e2e/${stage/://}(/.*)?"
    fi
  done
}

stage_e2e_basic() { go_test -p 1 ./test/e2e ./test/e2e/{twonode,hyper,spare,postgres}; }

stage_fresh() { gate -check "fresh root: $*" -- hack/fresh.sh "$@"; }

# e2e:NAME runs the package test/e2e/NAME.
stage_e2e() { go_test "./test/e2e/${1:-}"; }

stage_kubernetes() { go_test ./test/e2e/kubernetes -skip '^TestReleasePods$'; }

stage_release_pods() { go_test ./test/e2e/kubernetes -run '^TestReleasePods$'; }

# lab:I:N runs every Nth test of ./test/e2e, starting with the Ith.
stage_lab() {
  # shellcheck disable=SC2046
  only ./test/e2e $(tests_in ./test/e2e | shard "$@")
}

stage_lab_packages() {
  local package
  for package in $(packages ./test/e2e/... | grep -vxEf <(named_packages) | shard "$@"); do
    go_test "$package"
  done
}

# each_below DIRECTORY: runs the packages below the directory, one at a time.
each_below() {
  local package
  for package in $(packages "$1/..."); do
    go_test "$package"
  done
}

stage_shares() { each_below ./test/e2e/shares; }

stage_workloads() { each_below ./test/e2e/workloads; }

# replicated:PART runs the packages below test/e2e/replicated/PART.
stage_replicated() { each_below "./test/e2e/replicated/$1"; }

# postgres-lab[:TEST] leaves out that test.
stage_postgres_lab() { next_postgresql && go_test ./test/e2e/replicated/postgres -skip "^(TestDataSafety${1:+|$1})\$"; }

stage_data_safety_directed() { go_test ./test/e2e/replicated/postgres/servers -run '^Test(Damage|Archive|Restore|Diverged|PromotionUses)'; }

# contract:TEST runs the table on one kind of host. RUN selects a rule, or RULE/TYPE.
# contract:TEST[:CLASS] runs the rules whose first letter is in the character class.
stage_contract() { RUN="^$1\$/${RUN:-^${2:-}}" go_test ./test/e2e/contract; }

stage_standalone() { go_test ./test/e2e/standalone -skip '^Test(Host|PowerCuts|Management|Upkeep|Kubernetes)'; }

# QUORATE_HOST_ROOT makes the nodes of every lab boot that root file system.
stage_debian13_shares() {
  go_test -exec "'$ROOT/hack/in-root.sh' '$QUORATE_HOST_ROOT'" ./test/e2e/shares/nfsserver
  go_test -p 1 ./test/e2e/shares/{smb,domain}
}

# The file servers alternate between node-b, with Debian 12, and node-c, with Debian 13.
stage_debian13_mixed() { QUORATE_HOST_ROOT="$BIN/stock-host-debian13:$BIN/stock-host-servers" go_test -p 1 ./test/e2e/shares/{nfs,failover}; }

stage_debian13_clusters() {
  only ./test/e2e/replicated/postgres TestOperations TestStaleStandbysWaitForThePrimary
  only ./test/e2e/standalone TestPowerCuts
}

stage_ui() { each_below ./test/e2e/ui; }

stage_resilience() {
  each_below ./test/e2e/resilience
  only ./test/e2e/replicated/postgres TestSickMember
  only ./test/e2e/workloads/checkpoints TestEitherHostStartsFromTheQuorumDisk
  go_test ./test/agents
}

stage_resilience_guests() { in_guest ./test/vm/storage ./test/vm/reservations; }

# PACKAGES selects packages. The word "machines" stands for the tests that start guests themselves.
# nvme runs the reservation tests that need neither dm-multipath nor a SCSI command against Linux's NVMe target.
stage_nvme() {
  local tests='Acquire|TakeOver|Challengers|Matrix|PhysicalDisk|ClearForeign|Conformance|Outside'
  provide vm-backports
  QUORATE_GUEST_TARGET=nvme RUN=${RUN:-"^TestGuest($tests)\$"} \
    in_guest --guest "$BIN/backports/vm" ./test/vm/reservations ./test/vm/disks ./pkg/witness/disk
}

stage_selinux() { in_guest --kernel-args security=selinux ./pkg/resourcetype/container; }

stage_guest() {
  local all=${PACKAGES:-./... machines} inside
  read -ra inside <<<"${all/machines/}"
  [ "${#inside[@]}" -eq 0 ] || in_guest "${inside[@]}"
  if [[ $all == *machines* && ( -z ${RUN:-} || ${#inside[@]} -eq 0 ) ]]; then
    QUORATE_VM="$BIN/vm" go_test ./test/vm/machine ./test/vm/selffence
  fi
}

stage_sim_membership() { compute_test ./test/sim ./internal/sharedwriters -sim.seeds 10000; }

stage_sim_promotion() { compute_test ./pkg/nodeagent/internal/promotion/roles -sim.seeds 10000; }

stage_sim() { stage_sim_membership && stage_sim_promotion; }

SWARMS='^Test(Edits|LastingFaults|Operations|Harmless|Remedies)$'

# sim-edits[:FIRST:COUNT] runs that range of seeds.
stage_sim_edits() { go_test -run "$SWARMS" ./test/sim/cluster -sim.first "${1:-1}" -sim.seeds "${2:-2500}"; }

stage_explore_strength() {
  go_test -run '^TestExplore$' ./pkg/nodeagent/internal/promotion/roles -explore.stride 1
  go_test -tags "$MUTANT_TAGS" -run '^TestSearchStrength$' ./test/sim/cluster
}

# explore:I:PAIRS runs the Ith half of the schedules with one fault, and then pairs of faults for that long.
stage_explore() {
  go_test -run '^TestExplore$' ./test/sim/cluster -sim.keep-going \
    -explore.stride 2 -explore.offset $(($1 - 1)) -explore.pairs "$2"
}

# sim-cluster:I runs the Ith block of 2,500 seeds.
stage_sim_cluster() { go_test -skip "$SWARMS" ./test/sim/cluster -sim.seeds 2500 -sim.first $((($1 - 1) * 2500 + 1)); }

stage_sim_mutants() { go_test -tags "$MUTANT_TAGS" -run TestMutants ./test/sim/cluster -sim.mutant-seeds 30; }

stage_race() {
  # shellcheck disable=SC2046
  CGO_ENABLED=1 go_test -race $(packages ./pkg/... ./controllers/... ./internal/... ./cmd/{internal,quorate,agent/internal}/... | shard "$@")
}

stage_fuzz() { FUZZTIME=10s gate -check fuzz -- hack/fuzz.sh "$@"; }

stage_dist() {
  go_test ./test/dist
  QUORATE_POWER_CUTS=1 only ./test/e2e/standalone TestPowerCuts
}
