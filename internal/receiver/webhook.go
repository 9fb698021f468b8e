package receiver

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/problem"
)

const (
	alertmanagerPath = "/api/v2/alerts"
	// maxChatText fits the smallest limit of the common chat services, 2,000 characters, with the subject.
	maxChatText = 1750
	// firingFor outlasts the daily reminder, because Alertmanager resolves an alert that is not repeated.
	firingFor = 26 * time.Hour
	eventFor  = 10 * time.Minute
)

// BusyError says that the receiver has asked for a pause.
type BusyError struct{ RetryAfter time.Duration }

func (BusyError) Error() string { return "the receiver answered 429 Too Many Requests" }

// payload is version 4 of what Alertmanager sends to a webhook.
type payload struct {
	Version           string            `json:"version"`
	GroupKey          string            `json:"groupKey"`
	Status            string            `json:"status"`
	Receiver          string            `json:"receiver"`
	GroupLabels       map[string]string `json:"groupLabels"`
	CommonLabels      map[string]string `json:"commonLabels"`
	CommonAnnotations map[string]string `json:"commonAnnotations"`
	ExternalURL       string            `json:"externalURL"`
	Alerts            []payloadAlert    `json:"alerts"`
}

type payloadAlert struct {
	Status      string            `json:"status"`
	Labels      map[string]string `json:"labels"`
	Annotations map[string]string `json:"annotations"`
	StartsAt    time.Time         `json:"startsAt"`
	EndsAt      time.Time         `json:"endsAt"`
	Fingerprint string            `json:"fingerprint"`
}

var severityLabels = map[problem.Severity]string{
	problem.Error: "critical", problem.Warning: "warning", problem.Notice: "info",
}

func (t *Target) payload(m *Message) payload {
	common := map[string]string{"cluster": m.Cluster}
	p := payload{
		Version: "4", GroupKey: m.Cluster, Status: m.status(), Receiver: t.Name, GroupLabels: common, CommonLabels: common,
		CommonAnnotations: map[string]string{"summary": m.subject(), "sender": m.Host},
	}
	for _, a := range m.Alerts {
		out := payloadAlert{
			Status: Firing, StartsAt: a.Since, EndsAt: m.Time.Add(firingFor), Fingerprint: a.ID,
			Labels: map[string]string{
				"alertname": a.Reason, "cluster": m.Cluster, "object": a.Object, "id": a.ID,
				"severity": severityLabels[a.Severity],
			},
			Annotations: map[string]string{"summary": a.heading(), "description": a.Message, "risk": a.Risk, "next": a.Next},
		}
		switch a.Status {
		case Resolved:
			out.Status = Resolved
			out.EndsAt = m.Time
		case Event:
			out.EndsAt = m.Time.Add(eventFor)
		}
		if out.StartsAt.After(m.Time) { // by another host's clock; Alertmanager would refuse it
			out.StartsAt = m.Time
		}
		p.Alerts = append(p.Alerts, out)
	}
	return p
}

// chatMarkup matches the mentions and links of chat services, which a zero-width space disarms.
var chatMarkup = regexp.MustCompile(`<[!@#a-z]|\B@\w|\]\(`)

func chatString(text string) string {
	text = chatMarkup.ReplaceAllStringFunc(text, func(markup string) string { return markup[:1] + "\u200b" + markup[1:] })
	quoted, _ := json.Marshal(shorten(text, maxChatText)) // a string always has an encoding
	return string(quoted[1 : len(quoted)-1])
}

var placeholder = regexp.MustCompile(`\$\{[^}"]*\}`)

func validateTemplate(template string) error {
	if template == "" {
		return nil
	}
	// A placeholder is valid JSON only inside a string.
	if !json.Valid([]byte(template)) {
		return errors.New(`the template is not valid JSON; an example, with its quotes, is '{"text": "${text}"}'`)
	}
	sample := &Message{Alerts: []Alert{{}}}
	expanded := sample.expand(template, chatString)
	if unknown := placeholder.FindString(expanded); unknown != "" || expanded == template {
		return fmt.Errorf("the template has %s: use ${subject}, ${text}, ${status}, ${severity} or ${cluster}, "+
			"and single quotes in a shell", cmp.Or(unknown, "no placeholder"))
	}
	return nil
}

func validateURL(text string) error {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return errors.New("the URL must have the form https://HOST/PATH or http://HOST/PATH")
	}
	if strings.Contains(text, " ") {
		return errors.New("the URL contains a space: remove it, or write it as %20")
	}
	if strings.HasSuffix(u.Path, alertmanagerPath+"/") {
		return errors.New("the URL of Alertmanager must end in " + alertmanagerPath + ", without a further slash")
	}
	return nil
}

func (t *Target) post(ctx context.Context, m *Message) (err error) {
	var body []byte
	switch {
	case t.Webhook.Template != "":
		body = []byte(m.expand(t.Webhook.Template, chatString))
	case strings.HasSuffix(t.secret(), alertmanagerPath):
		body, err = json.Marshal(t.payload(m).Alerts)
	default:
		body, err = json.Marshal(t.payload(m))
	}
	if err != nil {
		return err
	}
	return t.request(ctx, http.MethodPost, body)
}

func (t *Target) request(ctx context.Context, method string, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, method, t.secret(), bytes.NewReader(body))
	if err != nil {
		return errors.New("the URL is not valid")
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "quorate-agent")
	client := http.Client{
		Transport: &http.Transport{
			Proxy: http.ProxyFromEnvironment, TLSClientConfig: t.tlsConfig(""), DisableKeepAlives: true,
		},
		// A redirect would turn the POST into a GET, and a login page would pass for a delivery.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	response, err := client.Do(request)
	if err != nil {
		return cmp.Or(errors.Unwrap(err), errors.New("the request failed")) // the outer error quotes the URL
	}
	defer response.Body.Close()
	switch code := response.StatusCode; {
	case code == http.StatusTooManyRequests:
		return BusyError{retryAfter(response.Header.Get("Retry-After"))}
	case code == http.StatusBadRequest && t.Webhook != nil:
		return errors.New("the receiver answered 400 Bad Request: a chat service needs a template with its own fields")
	case code/100 != 2:
		return fmt.Errorf("the receiver answered %d %s", code, http.StatusText(code))
	}
	return nil
}

func retryAfter(header string) time.Duration {
	if date, err := http.ParseTime(header); err == nil {
		return time.Until(date)
	}
	pause, _ := time.ParseDuration(header + "s")
	return pause
}
