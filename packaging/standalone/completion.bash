# shellcheck shell=bash disable=SC1090
source <(quorate completion bash 2>/dev/null)
