#!/bin/sh
# A cluster-aware application. It reports its user and status as its health message, so that a test can read them from the API server.
# The application "plain" confirms a notice only when the test allows it, and reports a failure on request.
api() {
	path=$1
	shift
	curl -fs --unix-socket "$QUORATE_SOCKET" "$@" "http://localhost/v1/$path"
}
(
	until api notice >/dev/null; do sleep 0.5; done
	while [ "$QUORATE_RESOURCE" = plain ] && [ ! -e /tmp/prepared ]; do sleep 0.2; done
	api prepared -X POST
) &
while sleep 1; do
	if [ "$QUORATE_RESOURCE" = plain ] && [ -e /tmp/sick ]; then
		api health -d status=failed -d message=sick
	fi
	status=$(api status) && api health -d status=degraded --data-urlencode "message=$(id -u) $status"
done
