package server

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
)

// etcdClient calls etcd's JSON gateway on the Unix socket of that name.
type etcdClient string

type etcdAlarm struct{ MemberID, Alarm string }

type etcdReply struct {
	Header  struct{ Revision string }
	Alarms  []etcdAlarm
	Kvs     []struct{ Value []byte }
	Message string
}

func (e etcdClient) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	return (&net.Dialer{}).DialContext(ctx, "unix", string(e))
}

func (e etcdClient) call(ctx context.Context, method, body string) (reply etcdReply, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://localhost/v3/"+method, strings.NewReader(body))
	if err != nil {
		return reply, err
	}
	response, err := (&http.Transport{DialContext: e.dial, DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return reply, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(io.LimitReader(response.Body, 4<<20)).Decode(&reply)
	if response.StatusCode != http.StatusOK {
		return reply, fmt.Errorf("etcd's %s returned %s: %s", method, response.Status, reply.Message)
	}
	return reply, err
}

// reclaim drops etcd's history if it has exceeded its quota, and lets it accept writes again.
func (e etcdClient) reclaim(ctx context.Context) error {
	state, err := e.call(ctx, "maintenance/alarm", `{"action":"GET"}`)
	full := slices.IndexFunc(state.Alarms, func(a etcdAlarm) bool { return a.Alarm == "NOSPACE" })
	if err != nil || full < 0 {
		return err
	}
	// This fails if the revision is compacted already.
	_, _ = e.call(ctx, "kv/compaction", fmt.Sprintf(`{"revision":%q,"physical":true}`, state.Header.Revision))
	if _, err := e.call(ctx, "maintenance/defragment", "{}"); err != nil {
		return err
	}
	_, err = e.call(ctx, "maintenance/alarm", fmt.Sprintf(`{"action":"DEACTIVATE","alarm":"NOSPACE","memberID":%q}`, state.Alarms[full].MemberID))
	return err
}
