# shellcheck shell=bash
# Stages of hack/test.sh that run on Quorate as users install it.

# on:FORM:STAGE runs a stage on labs that install with helm or as a standalone cluster.
stage_on() {
  provide "lab-$1"
  INSTALL=$1 "stage_${2//-/_}" "${@:3}"
}

# types-failover:TEST cuts the power under every resource type that one kind of host can run.
stage_types_failover() { QUORATE_TEST_FULL=1 RUN=^failover\$ required=$1/failover stage_contract "$1"; }

stage_upgrade_short() { QUORATE_TEST_FULL=1 only ./test/e2e/upgrade TestUpgradeFromLastRelease; }

stage_upgrade_others() { go_test ./test/e2e/upgrade -skip '^TestRolling'; }

stage_management() { only ./test/e2e/standalone TestManagement; }
