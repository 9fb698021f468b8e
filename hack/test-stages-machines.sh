# shellcheck shell=bash
# Stages of hack/test.sh for virtual machines.

stage_machines_restart() { go_test ./test/e2e/machines -skip '^TestLive'; }

stage_machines_live() { go_test ./test/e2e/machines -run '^TestLive' -skip '^TestLivePowerCuts$'; }

stage_machines_cuts() { only ./test/e2e/machines TestLivePowerCuts; }
