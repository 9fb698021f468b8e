package containertest

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// Registry serves an image, whose name is REPOSITORY:TAG, on loopback until the test ends: the pull of the OCI distribution specification.
func Registry(t *testing.T, image Image) *httptest.Server {
	t.Helper()
	layer, config, err := image.parts()
	if err != nil {
		t.Fatal(err)
	}
	repository, tag, _ := strings.Cut(image.Name, ":")
	mux := http.NewServeMux()
	serve := func(dir, mediaType string, content []byte, names ...string) (descriptor string) {
		digest := fmt.Sprintf("sha256:%x", sha256.Sum256(content))
		for _, name := range append(names, digest) {
			mux.HandleFunc("/v2/"+repository+"/"+dir+"/"+name, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", mediaType)
				w.Header().Set("Docker-Content-Digest", digest)
				http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(content))
			})
		}
		return fmt.Sprintf(`{"mediaType":%q,"digest":%q,"size":%d}`, mediaType, digest, len(content))
	}
	manifest := fmt.Appendf(nil, `{"schemaVersion":2,"config":%s,"layers":[%s]}`,
		serve("blobs", "application/vnd.oci.image.config.v1+json", config), serve("blobs", "application/vnd.oci.image.layer.v1.tar", layer))
	serve("manifests", "application/vnd.oci.image.manifest.v1+json", manifest, tag)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server
}
