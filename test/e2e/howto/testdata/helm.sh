# shellcheck shell=bash
# The conventions of docs/README.md for an installation with Helm, and for a workstation.
quorate() {
  if [ "$1" = kubectl ]; then "$@"; else kubectl quorate "$@"; fi
}

quorate-agent() {
  local pod
  pod=$(kubectl -n quorate-system get pods -o name -l app.kubernetes.io/name=quorate-agent \
    --field-selector "spec.nodeName=$HOSTNAME")
  kubectl -n quorate-system exec "$pod" -- quorate-on-host "$@"
}
