// Package pgconf checks the spec of a PostgreSQL resource, and writes its values in the syntax of PostgreSQL's configuration files. The
// manager and the agent share it, so that both refuse the same specs.
package pgconf

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorate/quorate/api/v1alpha1"
)

const (
	// ReplicationUser is the role that standbys log in with.
	ReplicationUser = "quorate_replication"
	// WorkSuffix turns a data directory into the name of the directory for copies in progress.
	WorkSuffix = ".quorate"
	// DefaultPort is the default of the spec's port.
	DefaultPort = 5432
)

var parameterName = regexp.MustCompile(`^[a-z_][a-z0-9_]*(\.[a-z_][a-z0-9_]*)?$`)

// reserved are the parameters that a spec must not set, by the reason.
var reserved = map[string][]string{
	"Quorate controls replication with it": {
		"synchronous_standby_names", "primary_conninfo", "primary_slot_name", "promote_trigger_file", "hot_standby", "restore_command",
		"recovery_min_apply_delay", "recovery_target", "recovery_target_action", "recovery_target_inclusive", "recovery_target_lsn",
		"recovery_target_name", "recovery_target_time", "recovery_target_timeline", "recovery_target_xid", "wal_receiver_status_interval",
		"wal_receiver_timeout", "wal_retrieve_retry_interval", "wal_receiver_create_temp_slot", "wal_log_hints",
	},
	"another value could lose acknowledged writes": {"fsync", "full_page_writes", "data_sync_retry"},
	"Quorate manages the server's files and processes": {
		"data_directory", "config_file", "hba_file", "ident_file", "external_pid_file", "unix_socket_directories", "cluster_name",
		"include", "include_dir", "include_if_exists",
	},
	"set the field port instead": {"port"},
}

// restricted are the parameters that may have only these values.
var restricted = map[string][]string{
	"synchronous_commit": {"on", "remote_apply"},
	"wal_level":          {"replica", "logical"},
}

// Check returns the first unusable field of a spec, relative to spec.postgreSQL, and what is wrong with it.
func Check(spec *v1alpha1.PostgreSQL) (field string, err error) {
	if strings.Contains(spec.DataDirectory+"/", WorkSuffix+"/") {
		return "dataDirectory", fmt.Errorf("names that end in %s are reserved: choose another directory", WorkSuffix)
	}
	for i, client := range spec.Clients {
		if prefix, err := netip.ParsePrefix(client); err != nil || prefix != prefix.Masked() {
			return fmt.Sprintf("clients[%d]", i), fmt.Errorf("%q is not a CIDR: write a network such as 192.168.7.0/24, or 192.168.7.5/32 for one host", client)
		}
	}
	for i, u := range spec.Users {
		if u.Name == ReplicationUser || u.Name == "public" || u.Name == "none" || strings.HasPrefix(u.Name, "pg_") {
			return fmt.Sprintf("users[%d].name", i), fmt.Errorf("the name %q is reserved: choose another", u.Name)
		}
	}
	for i, d := range spec.Databases {
		if !slices.ContainsFunc(spec.Users, func(u v1alpha1.PostgreSQLUser) bool { return u.Name == d.Owner }) {
			return fmt.Sprintf("databases[%d].owner", i), fmt.Errorf("%q is not in users: add it there", d.Owner)
		}
	}
	for i, p := range spec.Parameters {
		if err := checkParameter(strings.ToLower(p.Name), p.Value); err != nil {
			return fmt.Sprintf("parameters[%d]", i), fmt.Errorf("cannot set %q: %w", p.Name, err)
		}
	}
	return "", nil
}

func checkParameter(name, value string) error {
	if !parameterName.MatchString(name) {
		return errors.New("it is not the name of a parameter")
	}
	if strings.ContainsFunc(value, unicode.IsControl) {
		return errors.New("its value contains a control character")
	}
	for why, names := range reserved {
		if slices.Contains(names, name) {
			return errors.New(why)
		}
	}
	if allowed := restricted[name]; allowed != nil && !slices.Contains(allowed, strings.ToLower(value)) {
		return fmt.Errorf("synchronous replication needs %s", strings.Join(allowed, " or "))
	}
	if n, err := strconv.Atoi(value); (name == "max_wal_senders" || name == "max_replication_slots") && (err != nil || n < 10) {
		return errors.New("the standbys need at least the default, 10")
	}
	if name == "max_slot_wal_keep_size" && strings.HasPrefix(strings.TrimSpace(value), "-") {
		return errors.New("without a limit, an absent standby would fill the primary's disk")
	}
	return nil
}

// BinDir is the directory of the server's programs.
func BinDir(spec *v1alpha1.PostgreSQL) string {
	return cmp.Or(spec.BinDirectory, fmt.Sprintf("/usr/lib/postgresql/%d/bin", spec.Version))
}

// Line returns one line of postgresql.conf.
func Line(name, value string) string {
	return name + " = '" + strings.NewReplacer(`\`, `\\`, `'`, `''`, "\n", `\n`).Replace(value) + "'\n"
}

// Passwords returns the Secrets that the agent reads for a spec. Each variable has the name of its user.
func Passwords(spec *v1alpha1.PostgreSQL) []v1alpha1.SecretParameter {
	var passwords []v1alpha1.SecretParameter
	for _, u := range spec.Users {
		passwords = append(passwords, v1alpha1.SecretParameter{Name: u.Name, SecretKeyRef: u.PasswordSecretKeyRef})
	}
	return passwords
}
