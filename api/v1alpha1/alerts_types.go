package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// TestAlertsAnnotation of a Cluster has every agent send a test message. Its value is TOKEN for all receivers, or
// TOKEN/RECEIVER. The agents answer in status.agent.alertTest.
const TestAlertsAnnotation = "quorate.io/test-alerts"

// AlertsSecret is the Secret in SystemNamespace that the installed Role lets agents read for notifications.
const AlertsSecret = "quorate-alerts"

// Alerts configures the notifications that the agents send.
// +kubebuilder:validation:XValidation:rule="has(self.secretRef) || !has(self.receivers) || self.receivers.all(r, has(r.program) || has(r.mail) && !has(r.mail.passwordKey))",message="secretRef is required for a URL or a password"
type Alerts struct {
	// secretRef names the Secret with the URLs and passwords. Agents may read quorate-system/quorate-alerts; another
	// Secret needs a Role.
	// +optional
	SecretRef *SecretReference `json:"secretRef,omitempty"`
	// receivers get a message when a problem begins and when it ends.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=8
	Receivers []AlertReceiver `json:"receivers,omitempty"`
}

// AlertReceiver is one destination of notifications.
// +kubebuilder:validation:XValidation:rule="[has(self.mail), has(self.webhook), has(self.program), has(self.heartbeat)].exists_one(x, x)",message="set exactly one of mail, webhook, program and heartbeat"
// +kubebuilder:validation:XValidation:rule="!has(self.heartbeat) || !has(self.severity)",message="a heartbeat has no severity"
// +kubebuilder:validation:XValidation:rule="!has(self.ca) || !(has(self.program) || has(self.mail) && has(self.mail.tls) && self.mail.tls == 'None')",message="ca applies only to a receiver that uses TLS"
type AlertReceiver struct {
	// name of the receiver.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Name string `json:"name"`
	// severity is the lowest severity that is sent; default Warning.
	// +optional
	// +kubebuilder:validation:Enum=Error;Warning;Notice
	Severity string `json:"severity,omitempty"`
	// ca holds the certificates, in PEM, that verify the server. By default, each host's own CAs do.
	// +optional
	// +kubebuilder:validation:MaxLength=16384
	CA string `json:"ca,omitempty"`
	// mail sends plain text through an SMTP server.
	// +optional
	Mail *MailReceiver `json:"mail,omitempty"`
	// webhook posts JSON to a URL.
	// +optional
	Webhook *WebhookReceiver `json:"webhook,omitempty"`
	// program runs a program of the hosts as root.
	// +optional
	Program *ProgramReceiver `json:"program,omitempty"`
	// heartbeat requests a URL regularly while the cluster has quorum, so that another service notices the loss of all
	// hosts.
	// +optional
	Heartbeat *HeartbeatReceiver `json:"heartbeat,omitempty"`
}

// MailTLS says how the connection to a mail server is encrypted.
// +kubebuilder:validation:Enum=StartTLS;Implicit;None
type MailTLS string

// The kinds of encryption.
const (
	MailStartTLS    MailTLS = "StartTLS"
	MailImplicitTLS MailTLS = "Implicit"
	MailNoTLS       MailTLS = "None"
)

// MailReceiver is a list of mail addresses.
// +kubebuilder:validation:XValidation:rule="has(self.username) == has(self.passwordKey)",message="a login needs both username and passwordKey"
// +kubebuilder:validation:XValidation:rule="!has(self.username) || !has(self.tls) || self.tls != 'None'",message="a login needs TLS"
type MailReceiver struct {
	// server is the SMTP server, as HOST:PORT.
	// +required
	// +kubebuilder:validation:MaxLength=260
	// +kubebuilder:validation:Pattern=`^([-.A-Za-z0-9]+|\[[0-9A-Fa-f:.]+\]):[0-9]{1,5}$`
	Server string `json:"server"`
	// tls says how the connection is encrypted; default Implicit on port 465, and StartTLS on any other.
	// +optional
	TLS MailTLS `json:"tls,omitempty"`
	// from is the sender's address.
	// +required
	// +kubebuilder:validation:MaxLength=254
	// +kubebuilder:validation:Pattern=`^[^\s<>,;@]+@[^\s<>,;@]+$`
	From string `json:"from"`
	// to are the recipients' addresses.
	// +required
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=254
	// +kubebuilder:validation:items:Pattern=`^[^\s<>,;@]+@[^\s<>,;@]+$`
	To []string `json:"to"`
	// username for the login.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=254
	Username string `json:"username,omitempty"`
	// passwordKey is the key of the password in the Secret.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[-._a-zA-Z0-9]+$`
	PasswordKey string `json:"passwordKey,omitempty"`
}

// WebhookReceiver is a URL that accepts JSON.
type WebhookReceiver struct {
	// urlKey is the key of the URL in the Secret. A URL that ends in /api/v2/alerts is an Alertmanager. Any other gets
	// what Alertmanager sends to its webhooks, or the template.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[-._a-zA-Z0-9]+$`
	URLKey string `json:"urlKey"`
	// template is a JSON document whose strings may contain ${subject}, ${text}, ${status}, ${severity} and
	// ${cluster}.
	// +optional
	// +kubebuilder:validation:MaxLength=4096
	Template string `json:"template,omitempty"`
}

// ProgramReceiver is a program that gets the JSON of a webhook on its standard input.
type ProgramReceiver struct {
	// path of the program. Only root may be able to change it and its directories.
	// +required
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^/`
	Path string `json:"path"`
	// args are its arguments. They may contain the placeholders of a webhook's template.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=1024
	Args []string `json:"args,omitempty"`
	// env are its environment variables, with the same placeholders.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	Env []NameValue `json:"env,omitempty"`
}

// HeartbeatReceiver is a URL that expects regular GET requests.
type HeartbeatReceiver struct {
	// urlKey is the key of the URL in the Secret.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[-._a-zA-Z0-9]+$`
	URLKey string `json:"urlKey"`
	// interval between requests, from 5s to 24h; default 1m.
	// +optional
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:Pattern=`^([0-9]+(\.[0-9]+)?(ms|s|m|h))+$`
	// +kubebuilder:validation:XValidation:rule="duration(self) >= duration('5s') && duration(self) <= duration('24h')",message="must be from 5s to 24h"
	Interval *metav1.Duration `json:"interval,omitempty"`
}

// AgentAlertTest is the result of one test message.
type AgentAlertTest struct {
	// receiver is the receiver's name.
	// +required
	// +kubebuilder:validation:MaxLength=63
	Receiver string `json:"receiver"`
	// token of the request.
	// +required
	// +kubebuilder:validation:MaxLength=64
	Token string `json:"token"`
	// error says why the delivery failed; empty if it succeeded.
	// +optional
	// +kubebuilder:validation:MaxLength=1024
	Error string `json:"error,omitempty"`
}
