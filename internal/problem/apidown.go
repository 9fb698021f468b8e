package problem

// APIDown is reported by the command line on a host of a standalone cluster.
const APIDown = "APIDown"

// RestoreAPI is its advice.
const RestoreAPI = "start the API's host, or read " + ControlPlaneLog + " there; if that host is lost, " +
	"`quorate quorum force --gone NODE` restores the API on this host; if only the API's data is lost, run `quorate control-plane rebuild`"

// DecisionsNotRecorded is reported by readers of the API, which lags behind the hosts after an outage.
const DecisionsNotRecorded = "DecisionsNotRecorded"
