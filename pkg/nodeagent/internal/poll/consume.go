package poll

// Consume takes a pending wake-up from the channel, and reports whether there was one. It never blocks.
func Consume(wake <-chan struct{}) bool {
	select {
	case <-wake:
		return true
	default:
		return false
	}
}
