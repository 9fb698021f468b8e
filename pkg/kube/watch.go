package kube

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
)

// Watch follows the objects of a kind that match a field selector, in all namespaces. It begins with an Added event for each
// existing object. The server ends it after some time.
func (c *Client) Watch(ctx context.Context, of Object, fieldSelector string) (watch.Interface, error) {
	request, err := c.request(of, Key{}, "", rest.Interface.Get)
	if err != nil {
		return nil, err
	}
	// Without a version, the server waits for its cache to reach etcd's revision. With an etcd that sends no progress
	// on request, such as Debian 12's, that times out.
	options := &metav1.ListOptions{Watch: true, FieldSelector: fieldSelector, ResourceVersion: "0"}
	return request.VersionedParams(options, metav1.ParameterCodec).Watch(ctx)
}
