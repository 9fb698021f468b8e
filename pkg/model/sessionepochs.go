package model

// SessionEpochs is how many epochs the agents may use for one group in one session (J4).
const SessionEpochs Epoch = 128
