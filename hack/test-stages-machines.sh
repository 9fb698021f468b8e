# shellcheck shell=bash
# Stages of hack/test.sh for virtual machines.

stage_machines_restart() { go_test ./test/e2e/machines -skip '^TestLive'; }

stage_machines_live() { go_test ./test/e2e/machines -run '^TestLive' -skip '^TestLivePowerCuts$'; }

stage_machines_cuts() { only ./test/e2e/machines TestLivePowerCuts; }

# For CI: a live migration, containers that are whole servers, preflight and rename.
stage_servers_short() {
  local -x QUORATE_TEST_FULL=1
  provide stock-host
  only ./test/e2e/machines TestLiveMoveShowsProgress
  go_test -p 1 ./test/e2e/workloads/{administration,containers}
}
