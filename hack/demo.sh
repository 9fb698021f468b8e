#!/usr/bin/env bash
# Usage: hack/demo.sh plain|kubelet [FLAG of quorate-lab demo...]
# Shows real failovers in a lab. On a machine that cannot run one, it shows a simulated failover.
. "$(dirname "$0")/env.sh"
cd "$ROOT"

[ "${INSTALL:-}" != standalone ] || fail "the demo has no standalone form: see make lab INSTALL=standalone"
find_root || true # hack/lab.sh reports it
if hack/lab.sh "$1" ./cmd/{agent,lab,manager,onhost} ./test/visits; then
  # No failover needs the CLI, so it compiles while the demo runs.
  demo=("${as_root[@]}" env QUORATE_BIN="$BIN" KUBEBUILDER_ASSETS="$BIN/controlplane" "$BIN/quorate-lab" demo "${@:2}")
  together '"${demo[@]}"' 'nice -n 19 hack/build.sh ./cmd/kubectl-quorate >/dev/null'
  exit
elif [ $? -ne "$UNFIT" ]; then
  exit 1
fi

say "this machine cannot run real failovers; building the simulator instead"
hack/build.sh ./cmd/kubectl-quorate
simulate=(bin/kubectl-quorate simulate -f config/samples/demo --event node-down=node-a --event node-up=node-a)
printf '\n=== SIMULATED failover: node-a dies and returns\n\n$ %s\n' "${simulate[*]}"
"${simulate[@]}" | sed 's/^/simulated | /'
cat <<'END'

=== This failover was SIMULATED. It used Quorate's placement code, but no host, disk or service ran.

For real failovers, fix the lines marked "missing" above and run make demo again.
To explore the simulation in a browser: bin/kubectl-quorate ui -f config/samples/demo
END
