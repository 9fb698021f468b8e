package wizards

import (
	"context"
	"html"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/blueprint"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/actions"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/feed"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/web"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/web/webtest"
	"github.com/quorate/quorate/pkg/manifest"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

func simulate(t *testing.T) *feed.Simulation {
	t.Helper()
	content, err := os.ReadFile("../../blueprint/testdata/cluster.yaml")
	if err != nil {
		t.Fatal(err)
	}
	set, _ := manifest.Read([]manifest.Source{{Content: content}}, manifest.Options{})
	simulation, err := feed.Simulate(t.Context(), set.Objects("demo", false), time.Now)
	if err != nil {
		t.Fatal(err)
	}
	return simulation
}

func serve(t *testing.T, options web.Options) *webtest.Browser {
	t.Helper()
	server := web.New(options)
	Register(server, actions.Register(t.Context(), server, options.Source, cli.NewEnv()))
	b := webtest.Serve(t, server)
	b.Get("/create/cluster") // for the CSRF token
	return b
}

func objects(source feed.Source) *snapshot.Objects {
	state, _ := source.Current()
	return state.Objects
}

var hiddenInput = regexp.MustCompile(`<input type="hidden" name="([^"]+)" value="([^"]*)">`)

// hidden returns the hidden fields of a page.
func hidden(page webtest.Response) url.Values {
	values := url.Values{}
	for _, match := range hiddenInput.FindAllStringSubmatch(page.Body, -1) {
		values.Set(match[1], html.UnescapeString(match[2]))
	}
	return values
}

func wantHTML(t *testing.T, page webtest.Response, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !regexp.MustCompile(part).MatchString(page.Body) {
			t.Errorf("%s lacks %s:\n%s", page.Path, part, page.Body)
		}
	}
}

func share() url.Values {
	return url.Values{"name": {"sales"}, "namespace": {"demo"}, "address": {"10.77.2.181"}, "disk": {"/array/disk-4.img"}, "preferred-owners": {"node-c"}}
}

func TestEveryControlHasItsLabelAndNotes(t *testing.T) {
	b := serve(t, web.Options{Source: simulate(t)})
	for _, w := range blueprint.All() {
		wantHTML(t, b.Get("/create"), `href="/create/`+w.Kind+`"`)
		page := b.Get("/create/" + w.Kind + "?namespace=demo")
		page.Want(t, http.StatusOK)
		if strings.Contains(page.Body, "aria-invalid") {
			t.Errorf("the empty form of %s has an error:\n%s", w.Kind, page.Text())
		}
		for field := range w.Fields() {
			id := "field-" + field.Name
			for _, part := range []string{`for="` + id, `id="` + id + `"`, `aria-describedby="` + id + `-notes"`, `id="` + id + `-notes"`} {
				if !strings.Contains(page.Body, part) {
					t.Errorf("%s lacks %s", w.Kind, part)
				}
			}
		}
	}
	b.Get("/create/printer").Want(t, http.StatusNotFound)
}

func TestCheckWhileTyping(t *testing.T) {
	b := serve(t, web.Options{Source: simulate(t)})
	form := hidden(b.Get("/create/file-share"))
	page := b.Do(http.MethodPost, "/create/file-share", form.Encode()+"&namespace=demo&address=10.77.2.101&protocol=NFS", map[string]string{"X-Quorate-Partial": "1"})
	page.Want(t, http.StatusOK, "is the address of Resource demo/shop-ip", "Still needed: Name , Shared disk", "protocol : NFS")
	wantHTML(t, page, `id="field-address"[^>]* aria-invalid="true"`, `id="field-users-secret-row" class="field" hidden`)
	if n := strings.Count(page.Body, "aria-invalid"); n != 1 {
		t.Errorf("%d fields are marked invalid, want only the address", n)
	}
}

func TestApplyInASimulation(t *testing.T) {
	source := simulate(t)
	b := serve(t, web.Options{Source: source})
	review := b.Post("/create/file-share/review", share())
	review.Want(t, http.StatusOK, "demo/sales on node-c", "create secret generic sales-users")
	wantHTML(t, b.Post("/create/file-share", hidden(review)), `value="/array/disk-4.img"`, `<details id="section-5" class="card" open>`)

	tampered := hidden(review)
	tampered.Set("format-size", "1Gi")
	b.Post("/create/file-share/apply", tampered).Want(t, http.StatusConflict, "Nothing was changed")

	done := b.Post("/create/file-share/apply", hidden(review))
	if again := b.Post("/create/file-share/apply", hidden(review)); !strings.HasPrefix(done.Path, "/activity/") || again.Path != done.Path {
		t.Fatalf("Apply led to %s, and a second click to %s:\n%s", done.Path, again.Path, done.Text())
	}
	if !slices.ContainsFunc(objects(source).Groups, func(g *v1alpha1.ResourceGroup) bool {
		return g.Name == "sales" && g.Status.State == v1alpha1.GroupOnline
	}) {
		t.Error("the group is not Online")
	}
}

func TestAnErrorKeepsWhatWasTyped(t *testing.T) {
	const text = `"><script>alert('a: b')</script>`
	b := serve(t, web.Options{Source: simulate(t)})
	form := url.Values{"name": {text}, "namespace": {"demo"}, "description": {text}, "env": {"\r\nA=</textarea>\r\nB=$(x)"}, "offline": {"true"}, "dns-zone": {"hidden.example"}}
	for _, step := range []string{"review", "download", "apply"} {
		page := b.Post("/create/application/"+step, form)
		page.Want(t, http.StatusUnprocessableEntity, "Correct 2 errors", "Command : a value is required", "is not a valid name")
		wantHTML(t, page, `name="description" value="&#34;&gt;&lt;script&gt;`, ">\n\r\nA=&lt;/textarea&gt;\r\nB=\\$\\(x\\)<", `name="offline" value="true" checked`, `value="hidden.example"`)
		if strings.Contains(page.Body, "<script>alert") {
			t.Errorf("%s has unescaped text", step)
		}
	}
}

// viewer is a simulation in which the user may change nothing.
type viewer struct{ *feed.Simulation }

func (viewer) Denied(context.Context, feed.Access) string { return "Your role is viewer." }

func TestDownloadWithoutPermission(t *testing.T) {
	source := simulate(t)
	want, err := os.ReadFile("../../create/testdata/file-share.yaml")
	if err != nil {
		t.Fatal(err)
	}
	form := share()
	form.Del("preferred-owners")
	form.Set("format-size", "64Mi")
	for reason, options := range map[string]web.Options{"--read-only": {Source: source, ReadOnly: true}, "Your role is viewer.": {Source: viewer{source}}} {
		b := serve(t, options)
		review := b.Post("/create/file-share/review", form)
		review.Want(t, http.StatusOK, reason)
		wantHTML(t, review, `id="apply"[^>]* disabled`)
		file := b.Post("/create/file-share/download", hidden(review))
		if file.Body != string(want) || !strings.Contains(file.Header.Get("Content-Disposition"), "sales-file-share.yaml") {
			t.Errorf("the download differs from the output of the command line: %v\n%s", file.Header, file.Body)
		}
		b.Post("/create/file-share/apply", hidden(review)).Want(t, http.StatusForbidden, reason)
	}
	if n := len(objects(source).Groups); n != 2 {
		t.Errorf("there are %d groups, want the original 2", n)
	}
}

func TestQuorumReportsAConcurrentEdit(t *testing.T) {
	source := simulate(t)
	b := serve(t, web.Options{Source: source})
	page := b.Get("/create/quorum")
	page.Want(t, http.StatusOK, "is managed by Flux")
	form := hidden(page)
	form.Set("mode", "NodeAndFileShareMajority")
	form.Set("witness-path", "/mnt/mine")
	review := b.Post("/create/quorum/review", form)
	review.Want(t, http.StatusOK, "is managed by Flux", "spec.witness.fileShare.path")

	theirs := objects(source).Quorum.DeepCopy()
	theirs.Spec.Witness.Disk.Device = "/dev/disk/by-id/wwn-0x9"
	if _, err := source.Do(whatif.Event{Kind: whatif.Apply, Objects: &snapshot.Objects{Quorum: theirs}}); err != nil {
		t.Fatal(err)
	}
	conflict := b.Post("/create/quorum/apply", hidden(review))
	conflict.Want(t, http.StatusConflict, "somebody else changed", "wwn-0x9")
	wantHTML(t, conflict, `value="/mnt/mine"`)
	if objects(source).Quorum.Spec.Witness.Disk == nil {
		t.Fatal("the other edit was overwritten")
	}

	form.Set(baseField, hidden(conflict).Get(baseField))
	b.Post("/create/quorum/apply", hidden(b.Post("/create/quorum/review", form))).Want(t, http.StatusOK)
	if spec := objects(source).Quorum.Spec; spec.Witness.FileShare == nil || spec.Description == "" {
		t.Errorf("after a second review, the spec is %+v", spec)
	}
}

func TestWithoutACluster(t *testing.T) {
	b := serve(t, web.Options{Source: webtest.NewSource(&feed.State{Objects: &snapshot.Objects{}})})
	b.Get("/create").Want(t, http.StatusOK, "There is no Cluster yet", "File share needs a Cluster")
	b.Get("/create/file-share").Want(t, http.StatusConflict, "There is no Cluster yet")
	review := b.Post("/create/cluster/review", url.Values{"name": {"prod"}, "client-network": {"192.168.7.0/24"}, "node": {"a=192.168.7.11\r\nb=192.168.7.12\r\n"}})
	review.Want(t, http.StatusOK, "4 objects", "two nodes without a witness", "prod-heartbeat-key")
	wantHTML(t, review, `id="apply"[^>]*/apply">`)
}

func TestReviewLeadsBackToTheForm(t *testing.T) {
	b := serve(t, web.Options{Source: simulate(t)})
	form := b.Get("/create/file-share").Form(t, "review")
	maps.Copy(form.Values, share())
	review := b.Submit(form)
	wantHTML(t, review, `data-keep data-reopen="/create/file-share"`, `<b>demo/sales</b>`)
	if strings.Contains(review.Body, `href="/groups/demo/sales"`) {
		t.Error("the review links to a group that does not exist yet")
	}
	b.Get(form.Action).Want(t, http.StatusOK, "Still needed: Name")
}

func TestFencingKeepsOtherLevels(t *testing.T) {
	source := simulate(t)
	b := serve(t, web.Options{Source: source})
	review := func(level string) webtest.Response {
		form := hidden(b.Get("/create/fencing"))
		form["name"], form["driver"], form["level"] = []string{"node-b"}, []string{"fence_ipmilan"}, []string{level}
		return b.Post("/create/fencing/review", form)
	}
	for _, level := range []string{"2", "1"} {
		b.Post("/create/fencing/apply", hidden(review(level))).Want(t, http.StatusOK)
	}
	review("1").Want(t, http.StatusUnprocessableEntity, "already has level 1")
	if spec := objects(source).Node("node-b").Spec; len(spec.Fencing) != 2 || len(spec.Addresses) == 0 {
		t.Errorf("got %+v", spec)
	}
}

func TestARefusedTypeLinksToTheEditor(t *testing.T) {
	b := serve(t, web.Options{Source: simulate(t)})
	wantHTML(t, b.Get("/create/service?name=x&unit=nginx&namespace=other"), `href="/edit/cluster"`)
	b.Get("/edit/cluster").Want(t, http.StatusOK)
}
