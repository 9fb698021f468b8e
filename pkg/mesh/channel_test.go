package mesh

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

func TestChannelMessagesWaitByKey(t *testing.T) {
	a, b := pair(t)
	received := make(chan string, 16)
	b.hook = func(c *Config) {
		c.ReceiveData = func(from model.NodeID, channel, key string, data []byte) {
			received <- fmt.Sprint(from, " ", channel, " ", key, " ", len(data))
		}
	}
	a.start()
	deadline := time.After(10 * time.Second)
	for !a.mesh.isPeer(2) {
		select {
		case <-deadline:
			t.Fatal("the peer is not known")
		case <-time.After(time.Millisecond):
		}
	}
	a.mesh.SendData(2, "one", "x", []byte("replaced"))
	a.mesh.SendData(2, "two", "x", nil)
	a.mesh.SendData(2, "one", "x", make([]byte, 200_000))
	b.start()
	for _, want := range []string{"1 two x 0", "1 one x 200000"} {
		select {
		case got := <-received:
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		case <-deadline:
			t.Fatalf("%q has not arrived", want)
		}
	}
}

// A released agent would close the connection on a channel message.
func TestChannelMessagesNeedThePeersSupport(t *testing.T) {
	m := New(Config{})
	m.peers[2] = newPeer(m, 2)
	m.SendData(2, "one", "x", nil)
	if sent, err := m.peers[2].sendNext(&secured{}); sent || err != nil {
		t.Errorf("sent %v, error %v", sent, err)
	}
}

func TestChannelMessageFormat(t *testing.T) {
	msg := channelMessage{channel: "ab", key: "c", data: []byte("data")}
	if got, want := string(msg.encode()), "\x02ab\x01cdata"; got != want || kindChannel != 5 {
		t.Errorf("encoded as %q in frame kind %d, want %q in kind 5", got, kindChannel, want)
	}
}

func FuzzChannelMessage(f *testing.F) {
	f.Add([]byte("\x02ab\x01cdata"))
	f.Add(slices.Repeat([]byte{0xff}, 12))
	f.Fuzz(func(t *testing.T, encoded []byte) {
		msg, err := decodeChannelMessage(encoded)
		if err != nil {
			return
		}
		again, err := decodeChannelMessage(msg.encode())
		if err != nil || again.channel != msg.channel || again.key != msg.key || !bytes.Equal(again.data, msg.data) {
			t.Errorf("%+v became %+v, %v", msg, again, err)
		}
	})
}
