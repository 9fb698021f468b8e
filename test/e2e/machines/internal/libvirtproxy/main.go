// Command libvirtproxy stands between libvirt's socket and its clients, and holds a chosen message back. Tests use it
// to stop a migration at an exact step.
//
// It takes a directory. If the file "hold" there contains a procedure's number and 0 for its call or 1 for its reply,
// the proxy creates the file "held" when that message arrives, and waits until "hold" changes. If "hold" then contains
// "drop", it closes the connection.
package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"time"
)

const (
	socket     = "/run/libvirt/libvirt-sock"
	realSocket = socket + ".real"
	// A message begins with seven numbers: length, program, version, procedure, type, serial and status.
	headerSize = 28
)

func main() {
	if err := os.Chdir(os.Args[1]); err != nil {
		log.Fatal(err)
	}
	log.Fatal(serve())
}

func serve() error {
	listener, err := net.Listen("unix", socket+".new")
	if err != nil {
		return err
	}
	// The socket's name exists at all times.
	if err := errors.Join(os.Link(socket, realSocket), os.Rename(socket+".new", socket)); err != nil {
		return err
	}
	for {
		client, err := listener.Accept()
		if err != nil {
			return err
		}
		server, err := net.Dial("unix", realSocket)
		if err != nil {
			client.Close()
			continue
		}
		go relay(client, server)
		go relay(server, client)
	}
}

func relay(from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	header := make([]byte, headerSize)
	number := func(i int) uint32 { return binary.BigEndian.Uint32(header[4*i:]) }
	for {
		if _, err := io.ReadFull(from, header); err != nil || !pass(fmt.Sprint(number(3), number(4))) {
			return
		}
		if _, err := to.Write(header); err != nil {
			return
		}
		if _, err := io.CopyN(to, from, int64(number(0))-headerSize); err != nil {
			return
		}
	}
}

// pass waits while a message is to be held, and reports whether it may go on.
func pass(message string) bool {
	if order() != message {
		return true
	}
	if err := os.WriteFile("held", nil, 0o600); err != nil {
		log.Fatal(err)
	}
	for order() == message {
		time.Sleep(20 * time.Millisecond)
	}
	return order() != "drop"
}

func order() string {
	text, _ := os.ReadFile("hold") // without the file, nothing is held
	return string(text)
}
