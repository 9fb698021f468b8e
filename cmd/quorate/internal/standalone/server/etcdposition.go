package server

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/quorate/quorate/internal/position"
)

// clusterKey is where the API server stores a Cluster, as JSON. The gateway takes keys in base64.
func clusterKey(name string) string {
	return base64.StdEncoding.EncodeToString([]byte("/registry/quorate.io/clusters/" + name))
}

// cluster returns etcd's revision and the Cluster, which is empty if there is none. The read is linearizable, so etcd
// has replayed its log.
func (e etcdClient) cluster(ctx context.Context, name string) (*unstructured.Unstructured, string, error) {
	cluster := &unstructured.Unstructured{}
	reply, err := e.call(ctx, "kv/range", fmt.Sprintf(`{"key":%q}`, clusterKey(name)))
	if err == nil && len(reply.Kvs) > 0 {
		_ = cluster.UnmarshalJSON(reply.Kvs[0].Value) // a damaged Cluster counts as missing
	}
	return cluster, reply.Header.Revision, err
}

func (e etcdClient) position(ctx context.Context, name string) (position.Position, error) {
	cluster, revision, err := e.cluster(ctx, name)
	return position.Of(cluster, revision), err
}

// beginHistory makes the data newer than every copy from an earlier history. The API server must not be running.
func (e etcdClient) beginHistory(ctx context.Context, name string, history int64) error {
	cluster, _, err := e.cluster(ctx, name)
	if err != nil {
		return err
	}
	if cluster.GetName() == "" {
		return errors.New("the data has no Cluster, so it cannot be accepted: run `quorate control-plane roll-forward`")
	}
	text := strconv.FormatInt(history, 10)
	err = unstructured.SetNestedField(cluster.Object, text, "metadata", "annotations", position.Annotation)
	if err != nil {
		return err
	}
	raw, err := cluster.MarshalJSON()
	if err != nil {
		return err
	}
	value := base64.StdEncoding.EncodeToString(raw)
	_, err = e.call(ctx, "kv/put", fmt.Sprintf(`{"key":%q,"value":%q}`, clusterKey(name), value))
	return err
}
