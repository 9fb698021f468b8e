package pacemaker

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/internal/ocfcatalog"
)

// lettersAndDigits are what names are made of at least. A text is made of a set when trimming the set leaves nothing of it.
const lettersAndDigits = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

// Bounds of the API.
const (
	maxParameters       = 64
	maxSecretParameters = 16
	maxParameterName    = 253
	maxParameterValue   = 4096
)

// clusterServices are agents and services, of any provider, that need Pacemaker's attributes or Corosync's membership.
var clusterServices = []string{
	"dlm", "controld", "o2cb", "clvm", "clvmd", "cmirrord", "lvmlockd", "Evmsd", "EvmsSCC", "pingd", "diskd", "booth-site", "sbd",
}

// convert decides what becomes of each primitive of a unit. Disks go first, because they absorb other primitives and hold the shares.
func (im *importer) convert(u *unit) {
	all := slices.DeleteFunc(u.primitives(), func(p *primitive) bool { return p.fate != undecided })
	if !u.balanced {
		im.disks(u, all)
	}
	for _, p := range all {
		if p.fate == undecided && !p.is(nfsAgents...) {
			im.convertOne(u, p)
		}
	}
	im.shares(all)
	for _, p := range all {
		if p.fate == undecided {
			im.convertOne(u, p)
		}
	}
}

func (im *importer) convertOne(u *unit, p *primitive) {
	switch {
	case slices.Contains(clusterServices, p.agent):
		im.drop(p, "", "%s: %s needs Pacemaker or Corosync", p.id, p.spec())
	case p.parent.shape == promotable && p.class != "ocf":
		im.drop(p, "", "%s: only OCF agents can be promoted, and %s is not one", p.id, p.spec())
	case p.parent.shape == promotable:
		im.ocf(p)
	case p.is("IPaddr2", "IPaddr", "IPv6addr"):
		im.address(u, p)
	case p.is("Filesystem"):
		im.filesystem(u, p)
	case p.is("LVM-activate", "LVM"):
		im.volumeGroup(u, p)
	case p.is("VirtualDomain"):
		im.virtualDomain(u, p)
	case p.is("anything"):
		im.program(p)
	case p.class == "ocf":
		im.ocf(p)
	case p.class == "systemd", p.class == "service", p.class == "lsb":
		im.service(p)
	default:
		im.drop(p, "find an OCF agent or a systemd unit that does the same", "resources of class %s (%s) have no equivalent", p.class, p.spec())
	}
}

// keep makes the Resource of a primitive.
func (im *importer) keep(p *primitive, kind v1alpha1.ResourceType, parameters v1alpha1.ResourceParameters) {
	p.fate, p.made = kept, &v1alpha1.Resource{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: "Resource"},
		ObjectMeta: metav1.ObjectMeta{Namespace: im.opts.Namespace, Name: im.resourceNames.of(im.report, p.at, p.id)},
		Spec:       v1alpha1.ResourceSpec{Description: bounded(p.spec(), 1024), Type: kind, ResourceParameters: parameters},
	}
}

// fold makes a primitive part of another one's Resource.
func (im *importer) fold(p, into *primitive, why string) {
	p.fate, p.into = folded, into
	im.report.add(Note, p.at, "", "%s (%s) became part of the %s %s: %s", p.id, p.spec(), into.made.Spec.Type, into.made.Name, why)
}

// userName is what GenericApplication.user takes as one.
var userName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]{0,63}$`)

// program is ocf:heartbeat:anything: a program that stays in the foreground.
func (im *importer) program(p *primitive) {
	file, options, user := p.params.value("binfile"), p.params.value("cmdline_options"), cmp.Or(p.params.value("user"), "root")
	command := append([]string{file}, strings.Fields(options)...)
	if !strings.HasPrefix(file, "/") || len(command) > 64 || len(options) > 1024 || len(file) > 1024 || !userName.MatchString(user) ||
		strings.ContainsAny(options, "'\"\\$|;&<>`*?") || p.hasSecret("", options) || isSecret("", file) {
		im.report.add(Note, p.at, "", "%s keeps its OCF agent: its command needs a shell, has a secret, or does not fit a GenericApplication", p.id)
		im.ocf(p)
		return
	}
	application := &v1alpha1.GenericApplication{Command: command}
	for _, name := range []string{"binfile", "cmdline_options", "user"} {
		p.params.take(name)
	}
	if user != "root" {
		application.User = user
	}
	if d := p.params.value("workdir"); strings.HasPrefix(d, "/") && len(d) <= maxPath {
		application.WorkingDir = p.params.take("workdir")
	}
	im.keep(p, v1alpha1.TypeGenericApplication, v1alpha1.ResourceParameters{GenericApplication: application})
}

// otherUnits are the suffixes of systemd units that a GenericService cannot run.
var otherUnits = []string{".mount", ".automount", ".swap", ".target", ".path", ".slice", ".scope", ".device"}

// service is a unit of systemd. An init script is one too: systemd makes a unit of each.
func (im *importer) service(p *primitive) {
	unit := strings.TrimSuffix(p.agent, ".service") + ".service"
	if p.class == "lsb" {
		unit = strings.TrimSuffix(strings.TrimPrefix(p.agent, "/etc/init.d/"), ".sh") + ".service"
	} else if typespec.IsTriggerUnit(p.agent) {
		unit = p.agent
	}
	switch {
	case typespec.IsTriggerUnit(unit) && im.hasService(strings.TrimSuffix(unit, path.Ext(unit))):
		im.drop(p, "keep one of the two: a timer or socket also controls its service",
			"%s: the service of %q is a resource too", p.id, bounded(unit, 80))
	case p.class != "lsb" && slices.Contains(otherUnits, path.Ext(p.agent)), strings.HasSuffix(unit, "@"+path.Ext(unit)):
		im.drop(p, "use a service unit that has the same effect", "%s: %q is a template, or not a service, timer or socket", p.id, bounded(p.agent, 80))
	case len(unit) > 255 || strings.Trim(unit, lettersAndDigits+`:_.\@-`) != "":
		im.drop(p, "write a systemd unit for it", "%s: %q is not a valid systemd unit name", p.id, bounded(unit, 80))
	default:
		if typespec.IsTriggerUnit(unit) {
			im.report.add(Changed, p.at, "", "the service of %s stops with the group, and no missed run is made up", unit)
		}
		if p.class == "lsb" {
			im.report.add(Changed, p.at, "check it with systemctl cat "+unit, "init script %s became the unit that systemd generates for it", p.agent)
		}
		im.keep(p, v1alpha1.TypeGenericService, v1alpha1.ResourceParameters{GenericService: &v1alpha1.GenericService{Unit: unit}})
	}
}

// hasService reports whether a primitive runs the systemd service with this name, which has no suffix.
func (im *importer) hasService(name string) bool {
	runsIt := func(p *primitive) bool { return p.class != "ocf" && strings.TrimSuffix(p.agent, ".service") == name }
	return slices.ContainsFunc(im.c.resources, func(r *resource) bool { return slices.ContainsFunc(r.primitives, runsIt) })
}

// ocf runs a primitive with its own agent and all of its parameters.
func (im *importer) ocf(p *primitive) {
	if !ocfName(p.provider) || !ocfName(p.agent) {
		im.drop(p, "rename the agent", "%s: provider %q or agent %q is not a valid name", p.id, p.provider, p.agent)
		return
	}
	promote := p.parent.shape == promotable
	if err := ocfcatalog.Usable(p.provider+"/"+p.agent, promote); err != nil {
		im.drop(p, "", "%s: %v", p.id, err)
		return
	}
	ocf := &v1alpha1.OCF{Provider: p.provider, Agent: p.agent}
	im.keep(p, v1alpha1.TypeOCF, v1alpha1.ResourceParameters{OCF: ocf})
	im.ocfParameters(p, ocf)
	if !promote {
		return
	}
	ocf.Promotable = &v1alpha1.OCFPromotable{Failover: v1alpha1.OCFFailoverManual}
	im.report.add(Todo, p.at, manual.Commands("promote the current primary with kubectl quorate promote; for automatic failover as in Pacemaker, ")+
		"set ocf.promotable.failover to TrustScores, which loses unreplicated writes ("+manual.URL+"resources/ocf-agents.md)",
		"%s became a promotable resource with failover: Manual: Quorate promotes no instance by itself, even after a host failure", p.id)
	if p.isDRBD() {
		im.hold(p, p.at, "it keeps the DRBD agent, so remove Pacemaker's fence-peer handlers from its configuration first; "+
			"a ReplicatedDisk needs two possible owners and one colocated ext4 or XFS file system")
	}
}

var secretParameterName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_-]{0,127}$`)

func (im *importer) ocfParameters(p *primitive, ocf *v1alpha1.OCF) {
	secrets, secretName := map[string]string{}, p.made.Name+"-parameters"
	for i := range p.params {
		switch a, secret := &p.params[i], p.hasSecret(p.params[i].name, p.params[i].value); {
		case secret && len(secrets) < maxSecretParameters && secretParameterName.MatchString(a.name):
			a.used, secrets[a.name] = true, a.value
			ocf.SecretParameters = append(ocf.SecretParameters,
				v1alpha1.SecretParameter{Name: a.name, SecretKeyRef: v1alpha1.SecretKeyReference{Name: secretName, Key: a.name}})
		case !secret && len(ocf.Parameters) < maxParameters && len(a.name) <= maxParameterName && len(a.value) <= maxParameterValue:
			a.used, ocf.Parameters = true, append(ocf.Parameters, v1alpha1.NameValue{Name: a.name, Value: a.value})
		default:
			im.hold(p, a.at, "its parameter %s is too long, has an invalid name, or is one too many", plain(bounded(a.name, 80)))
			im.record(p.at, true)
		}
	}
	for _, a := range p.params[len(p.params)-p.inherited:] {
		im.report.add(Todo, a.at, manual.Commands("remove it if kubectl quorate ocf describe does not list it: Quorate refuses parameters that an agent does not declare"),
			"%s inherits the parameter %s from its group or clone", p.id, plain(a.name))
	}
	if len(secrets) > 0 {
		im.addSecret(p, im.opts.Namespace, secretName, secrets, manual.URL+"resources/ocf-agents.md")
	}
}

func ocfName(s string) bool {
	if s == "" || len(s) > 63 || strings.ContainsRune("_.-", rune(s[0])) {
		return false
	}
	return strings.Trim(s, lettersAndDigits+"_.-") == ""
}
