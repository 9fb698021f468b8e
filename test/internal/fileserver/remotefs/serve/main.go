// Command serve offers package remotefs to one connection. It runs in the emulated guest.
package main

import (
	"log"
	"net"
	"net/rpc"

	"github.com/quorate/quorate/test/internal/fileserver/remotefs"
)

func main() {
	if err := rpc.Register(&remotefs.FS{}); err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", ":"+remotefs.Port)
	if err != nil {
		log.Fatal(err)
	}
	conn, err := listener.Accept()
	if err != nil {
		log.Fatal(err)
	}
	rpc.ServeConn(conn)
}
