// Command ledger stands in for an application with a lock manager. Each instance keeps writing "active" to a sector of its own, even
// after errors. When a writer leaves the list, the others write "recovered" to its sector. Only a late write could undo that.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"
)

type list struct {
	Self, Version string
	Writers       []struct{ ID, Node string }
}

var client = http.Client{Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
	return net.Dial("unix", os.Getenv("QUORATE_SOCKET"))
}}}

func next(known list) (l list) {
	for ; ; time.Sleep(time.Second) {
		response, err := client.Get("http://localhost/v1/disks/ledger-disk/writers?known=" + known.Version)
		if err != nil {
			continue
		}
		err = json.NewDecoder(response.Body).Decode(&l)
		response.Body.Close()
		if err == nil {
			return l
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func write(disk *os.File, id, text string) (int, error) {
	aligned := must(syscall.Mmap(-1, 0, 512, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE))
	defer syscall.Munmap(aligned)
	copy(aligned, text)
	sector := 1<<20 + must(strconv.ParseInt(id[len(id)-5:], 16, 64))
	return disk.WriteAt(aligned, sector*512)
}

func main() {
	disk := must(os.OpenFile(os.Args[1], os.O_RDWR|syscall.O_DIRECT, 0))
	known := next(list{})
	go func(self string) {
		for ; ; time.Sleep(200 * time.Millisecond) {
			if _, err := write(disk, self, "active"); err != nil {
				must(0, os.WriteFile("/run/refused-"+self, fmt.Append(nil, err), 0o644))
			}
		}
	}(known.Self)
	for {
		must(0, os.WriteFile("/run/ledger.json", must(json.Marshal(known)), 0o644))
		now := next(known)
		for _, w := range known.Writers {
			if !slices.Contains(now.Writers, w) {
				must(write(disk, w.ID, "recovered"))
			}
		}
		known = now
	}
}
