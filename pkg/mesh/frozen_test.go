package mesh

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/balance"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/replica"
)

func TestFrozenMessages(t *testing.T) {
	c, err := newCodec()
	if err != nil {
		t.Fatal(err)
	}
	frozen.Format(t, "wire/mesh-lead", c.encode, c.decode, func(p *parcel) {
		p.Word, p.Balancer, p.Follow, p.Lead.Entries[0].Request = nil, "", nil, nil
		p.Lead.Entries[0].Fencing = nil
		explained := p.Lead.Replies[0]
		explained.Entry, explained.Refused = nil, ""
		p.Lead.Replies = []autonomy.Reply{explained, {ID: "other", Refused: "no such group"}}
	})
	frozen.Format(t, "wire/mesh-follow", c.encode, c.decode, func(p *parcel) {
		p.Word, p.Balancer, p.Lead, p.Follow.Journal[0].Request = nil, "", nil, nil
		p.Follow.Journal[0].Fencing = nil
		p.Follow.Asks[0].ID = replica.RequestPrefix + "1"
	})
	frozen.Format(t, "wire/mesh-balance", c.encode, c.decode, func(p *parcel) {
		plan := p.Word.Plan
		p.Message, plan.Rest, plan.Parts[0].Rule.Mode, plan.Parts[0].Owners = nil, balance.Nobody, balance.Single, []byte{0}
	})
}

// fixedRandom makes the ephemeral keys, and so a whole connection, reproducible.
type fixedRandom struct{}

func (fixedRandom) Read(p []byte) (int, error) { return copy(p, bytes.Repeat([]byte{7}, len(p))), nil }

// scriptedConn plays back the peer's bytes and records its own.
type scriptedConn struct {
	net.Conn
	peer io.Reader
	sent bytes.Buffer
}

func (c *scriptedConn) Read(p []byte) (int, error)  { return c.peer.Read(p) }
func (c *scriptedConn) Write(p []byte) (int, error) { return c.sent.Write(p) }

// converse runs one side of a connection: the handshake, then a frame of each kind in both directions.
func converse(dials bool, peer []byte) (sent []byte, frames []string, err error) {
	key, err := newSecret(bytes.Repeat([]byte("k"), 32), "demo")
	if err != nil {
		return nil, nil, err
	}
	conn := &scriptedConn{peer: bytes.NewReader(peer)}
	var s *secured
	if dials {
		s, err = initiate(conn, "demo", 1, 2, key)
	} else {
		s, _, err = respond(conn, "demo", 2, func(id model.NodeID) bool { return id == 1 }, []secret{key})
	}
	if err != nil {
		return conn.sent.Bytes(), nil, err
	}
	for _, k := range []kind{kindPart, kindLast, kindPing, kindAnswer} {
		got, data, readErr := s.read()
		frames = append(frames, fmt.Sprintf("%d %s", got, data))
		err = errors.Join(err, readErr, s.write(k, []byte("data")))
	}
	return conn.sent.Bytes(), frames, err
}

func TestFrozenConnection(t *testing.T) {
	random := rand.Reader
	rand.Reader = fixedRandom{}
	defer func() { rand.Reader = random }()
	// The first two runs stop with EOF where the other side's bytes are not known yet.
	opening, _, _ := converse(true, nil)
	answered, _, _ := converse(false, opening)
	dialed, _, err := converse(true, answered)
	if err != nil {
		t.Fatal(err)
	}
	for side, sent := range map[string][]byte{"dialer": dialed, "listener": answered} {
		frozen.Each(t, "wire/mesh-"+side, func() ([]byte, error) { return sent, nil }, func(t *testing.T, s frozen.Sample) {
			_, frames, err := converse(side == "listener", s.Bytes)
			if err != nil {
				t.Fatal(err)
			}
			frozen.WantValues(t, s, frames)
			frozen.WantContent(t, s.Bytes, sent)
		})
	}
}

// The sample is the feature byte that announces channels, the frame's kind, and the message.
func TestFrozenChannel(t *testing.T) {
	type message struct{ Channel, Key, Data string }
	frozen.Format(t, "wire/mesh-channel", func(m *message) ([]byte, error) {
		c := channelMessage{channel: m.Channel, key: m.Key, data: []byte(m.Data)}
		return append([]byte{featureChannels, byte(kindChannel)}, c.encode()...), nil
	}, func(raw []byte) (*message, error) {
		c, err := decodeChannelMessage(raw[2:])
		return &message{Channel: c.channel, Key: c.key, Data: string(c.data)}, err
	})
}
