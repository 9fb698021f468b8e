package cluster

// withoutHints is for a seed that was recorded with Options.noHints.
func (r Run) withoutHints() Run {
	r.noHints = true
	return r
}

// scheduleWithoutHints parses a schedule that was recorded with Options.noHints.
func scheduleWithoutHints(text string) schedule {
	sc := parseSchedule(text)
	sc.layout.noHints = true
	return sc
}
