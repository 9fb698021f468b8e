package pages

import (
	"bytes"
	"path"
	"regexp"
	"strconv"
)

var (
	truncation = regexp.MustCompile(`desc: TRUNCATE \S+/(\d+/\d+) to (\d+) blocks`)
	creation   = regexp.MustCompile(`desc: (\S+\+INIT|FPI) `)
	mainBlock  = regexp.MustCompile(`rel \d+/(\d+/\d+) blk (\d+)`)
)

// Changes collects from the output of pg_waldump why a table's page may exist in only one of two copies.
type Changes struct {
	line []byte
	// By database and file number: the first page that was created, and the first that was cut off.
	created, truncated map[string]int64
}

// NewChanges returns an empty collection.
func NewChanges() *Changes {
	return &Changes{created: map[string]int64{}, truncated: map[string]int64{}}
}

func (c *Changes) Write(output []byte) (int, error) {
	for part := range bytes.Lines(output) {
		c.line = append(c.line, part...)
		if part[len(part)-1] != '\n' {
			break
		}
		lower(c.truncated, truncation.FindSubmatch(c.line))
		if creation.Match(c.line) {
			lower(c.created, mainBlock.FindSubmatch(c.line))
		}
		c.line = c.line[:0]
	}
	return len(output), nil
}

func lower(first map[string]int64, match [][]byte) {
	if match == nil {
		return
	}
	page, _ := strconv.ParseInt(string(match[2]), 10, 64) // an overflow yields the largest number
	if known, found := first[string(match[1])]; !found || page < known {
		first[string(match[1])] = page
	}
}

func reaches(first map[string]int64, file string, page int64) bool {
	from, found := first[path.Base(path.Dir(file))+"/"+path.Base(file)]
	return found && page >= from
}

// Created reports whether the WAL may have added this page to a table.
func (c *Changes) Created(file string, page int64) bool { return reaches(c.created, file, page) }

// Truncated reports whether the WAL has cut this page off.
func (c *Changes) Truncated(file string, page int64) bool { return reaches(c.truncated, file, page) }
