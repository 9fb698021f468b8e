package problem

// APIDown is reported by the command line on a host of a standalone cluster.
const APIDown = "APIDown"

// RestoreAPI is its advice.
const RestoreAPI = "start the API's host, or read " + ControlPlaneLog + " there; if that host or the API's data is " +
	"lost, `quorate control-plane rebuild` brings the API up on this host"

// DecisionsNotRecorded is reported by readers of the API, which lags behind the hosts after an outage.
const DecisionsNotRecorded = "DecisionsNotRecorded"
