package web

import (
	"crypto/subtle"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/quorate/quorate/internal/manual"
)

const (
	tokenParameter = "token"
	// CSRFField is the name of the hidden field that every form posts.
	CSRFField = "csrf"

	contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
)

// ServeHTTP admits a request only from the browser that has opened the printed address, and only from the console's own pages.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", contentSecurityPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	refusal := checkOrigin(r)
	if refusal == nil && r.Method == http.MethodGet && equal(r.URL.Query().Get(tokenParameter), s.token) {
		s.signIn(w, r)
		return
	}
	if refusal == nil {
		refusal = s.checkSession(r)
	}
	if refusal == nil && r.Method == http.MethodPost {
		refusal = s.checkForm(w, r)
	}
	if refusal != nil {
		http.Error(w, refusal.Message, refusal.Status)
		return
	}
	s.mux.ServeHTTP(w, r)
}

func equal(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// IsLoopback reports whether host is "localhost" or a loopback address.
func IsLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && address.IsLoopback()
}

// checkOrigin refuses a foreign Host, as DNS rebinding would send it, and requests that another site has caused. Any port is
// accepted in Host, because an SSH tunnel may use another one.
func checkOrigin(r *http.Request) *Error {
	if !IsLoopback((&url.URL{Host: r.Host}).Hostname()) {
		return Refuse(http.StatusForbidden, "The console answers only on localhost. To reach it from another machine, use an SSH tunnel.")
	}
	origin, site := r.Header.Get("Origin"), r.Header.Get("Sec-Fetch-Site")
	followedLink := r.Method == http.MethodGet && r.Header.Get("Sec-Fetch-Dest") == "document"
	if origin != "" && origin != "http://"+r.Host || strings.HasSuffix(site, "-site") && !followedLink {
		return Refuse(http.StatusForbidden, "The console refuses requests from other sites.")
	}
	return nil
}

// cookieName contains the port, because browsers share cookies between the ports of a host.
func cookieName(r *http.Request) string {
	_, port, _ := net.SplitHostPort(r.Host)
	return "quorate-console-" + port
}

// signIn sets the cookie, and takes the token out of the address bar.
func (s *Server) signIn(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, &http.Cookie{Name: cookieName(r), Value: s.session, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
	query := r.URL.Query()
	query.Del(tokenParameter)
	target := url.URL{Path: "/" + strings.TrimLeft(r.URL.Path, `/\`), RawQuery: query.Encode()}
	http.Redirect(w, r, target.String(), http.StatusSeeOther)
}

func (s *Server) checkSession(r *http.Request) *Error {
	for _, cookie := range r.CookiesNamed(cookieName(r)) {
		if equal(cookie.Value, s.session) {
			return nil
		}
	}
	return Refuse(http.StatusForbidden, "%s",
		manual.Commands("Open the full address that `kubectl quorate ui` printed. Its token changes with every start."))
}

func (s *Server) checkForm(w http.ResponseWriter, r *http.Request) *Error {
	r.Body = http.MaxBytesReader(w, r.Body, MaxBody)
	err := r.ParseForm()
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		return Refuse(http.StatusRequestEntityTooLarge, "The form is larger than %d KiB. Go back and shorten it.", MaxBody>>10)
	}
	if err != nil {
		return Refuse(http.StatusBadRequest, "The form is malformed: %v", err)
	}
	if !equal(r.PostForm.Get(CSRFField), s.csrf) {
		return Refuse(http.StatusForbidden, "The form is from an earlier start of the console. Go back, copy what you typed, and reload the page.")
	}
	return nil
}
