package web

import (
	"errors"
	"fmt"
	"mime"
	"net/http"
	"net/url"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/console/feed"
)

const (
	// partialHeader marks the requests with which the script checks a form while the user types.
	partialHeader = "X-Quorate-Partial"

	readOnly     = "The console was started with --read-only."
	disconnected = "The console has no connection to the API server."
)

// Request is an HTTP request with the state of the cluster that it is answered from. For a POST, the form is parsed.
type Request struct {
	*http.Request
	State *feed.State
	// CSRF is the value for the template "csrf", which every POST form must include.
	CSRF string
	// Partial is true while the user is still typing in a form with the attribute data-check.
	Partial bool

	options *Options
}

func (s *Server) request(r *http.Request) (*Request, <-chan struct{}) {
	state, changed := s.options.Source.Current()
	return &Request{Request: r, State: state, CSRF: s.csrf, Partial: r.Header.Get(partialHeader) != "", options: &s.options}, changed
}

// Denied returns the reason why the user cannot make all of these requests now, or "" if they can.
func (r *Request) Denied(needs ...feed.Access) string {
	switch {
	case r.options.ReadOnly:
		return readOnly
	case !r.State.ReachesAPI():
		return disconnected
	}
	for _, access := range needs {
		if reason := r.options.Source.Denied(r.Context(), access); reason != "" {
			return reason
		}
	}
	return ""
}

// Page is the answer of a Handler. Template.Page, Redirect and Download create one.
type Page struct {
	Title string
	// Section is the path of the navigation entry that the page belongs to.
	Section string
	// Status is the HTTP status, or zero for 200.
	Status int
	// Static keeps the content as it is when the cluster changes, as a confirmation needs it. Answers to a POST are always
	// static. The banner about stale data stays live.
	Static bool
	// Changed, if set, also updates the page when it is closed.
	Changed <-chan struct{}

	content func() (string, error)
	send    http.HandlerFunc
}

// Redirect sends the browser to a path of the console.
func Redirect(path string) *Page {
	return &Page{send: func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, path, http.StatusSeeOther) }}
}

// Download sends a YAML file.
func Download(name string, content []byte) *Page {
	return &Page{send: func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/yaml")
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": name}))
		_, _ = w.Write(content) // the browser has gone
	}}
}

// Error is a failure with an HTTP status. Its message consists of whole sentences.
type Error struct {
	Status  int
	Message string
}

func (e *Error) Error() string { return e.Message }

// Refuse returns an Error.
func Refuse(status int, format string, args ...any) *Error {
	return &Error{Status: status, Message: fmt.Sprintf(format, args...)}
}

// NotFound returns an Error with status 404.
func NotFound(format string, args ...any) *Error { return Refuse(http.StatusNotFound, format, args...) }

var errorTemplate = Bind[*Error](shared, "error")

// run calls the handler, and turns its error into a page.
func run(handler Handler, r *Request) *Page {
	page, err := handler(r)
	if err == nil {
		return page
	}
	failure, ok := errors.AsType[*Error](err)
	if !ok {
		failure = Refuse(http.StatusInternalServerError, "%v", err)
	}
	page = errorTemplate.Page(http.StatusText(failure.Status), "", failure)
	page.Status = failure.Status
	return page
}

// NodePath returns the path of a node's page.
func NodePath(name string) string { return "/nodes/" + url.PathEscape(name) }

// GroupPath returns the path of a group's page.
func GroupPath(namespace, name string) string {
	return "/groups/" + url.PathEscape(namespace) + "/" + url.PathEscape(name)
}

// ResourcePath returns the path of a resource's page.
func ResourcePath(namespace, name string) string {
	return "/resources/" + url.PathEscape(namespace) + "/" + url.PathEscape(name)
}

// ObjectPath returns the path of the page that shows an object of one of Quorate's kinds.
func ObjectPath(kind, namespace, name string) string {
	switch kind {
	case "Node":
		return NodePath(name)
	case "ResourceGroup":
		return GroupPath(namespace, name)
	case "Resource":
		return ResourcePath(namespace, name)
	case "QuorumConfig":
		return "/quorum"
	}
	return "/"
}
