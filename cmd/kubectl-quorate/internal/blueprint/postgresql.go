package blueprint

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"strings"

	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

func postgreSQLWizard() *Wizard {
	return &Wizard{
		Kind: "postgresql", Title: "PostgreSQL database", build: buildPostgreSQL,
		Summary:  "A database with a synchronous copy on the local disk of each host, and an address that follows the primary.",
		Examples: []string{"bookings --pg-version 15 --address 10.77.2.124"},
		Sections: []Section{
			groupSection("mydatabase", v1alpha1.GroupModeFailover), databaseServerSection(), addressSection(always, false), loginSection(),
			dnsSection(), placementSection(),
		},
	}
}

func postgreSQLPaths(field string) []string { return []string{"spec.postgreSQL." + field} }

func databaseServerSection() Section {
	return Section{Title: "Server", Fields: []Field{{
		Name: "pg-version", Label: "Major version", Example: "15", required: always, paths: postgreSQLPaths("version"),
		Hint: "The major version of PostgreSQL that is installed on the hosts.",
	}, replicaNodesField("The nodes that keep a copy of the database. Only they can run the group.", 3), {
		Name: "port", Label: "Port", paths: postgreSQLPaths("port"),
		Hint:        "The TCP port for clients and replication. Debian's package starts a server of its own on 5432.",
		defaultText: "the first from 5433 that no resource uses", fallback: firstUnused(5433, replicationPort),
	}, {
		Name: "data-dir", Label: "Data directory", paths: postgreSQLPaths("dataDirectory"),
		Hint: "The local directory in which each host keeps its copy.", defaultText: "NAME below the Cluster's first mount root",
		fallback: func(f *Form) string {
			roots := allowed(f, func(e *v1alpha1.AllowedResourceTypes) []string { return e.MountRoots }, v1alpha1.TypePostgreSQL)
			return path.Join(cmp.Or(first(roots), defaultMountRoot), f.name())
		},
	}, {
		Name: "bin-dir", Label: "Program directory", Example: "/usr/pgsql-15/bin", paths: postgreSQLPaths("binDirectory"),
		Hint: "The directory with PostgreSQL's programs, if they are not from Debian's package.",
	}, {
		Name: "parameter", Label: "Settings", Type: Lines, Example: "shared_buffers=4GB", paths: postgreSQLPaths("parameters"),
		Hint: "A setting of postgresql.conf, as NAME=VALUE.",
	}}}
}

func loginSection() Section {
	identifier := func(f *Form) string { return strings.ReplaceAll(f.name(), "-", "_") }
	return Section{Title: "Database and login", Fields: []Field{{
		Name: "database", Label: "Database", Hint: "The database to create.", fallback: identifier, paths: postgreSQLPaths("databases[0].name"),
	}, {
		Name: "owner", Label: "Owner", Hint: "The role that owns the database.", fallback: identifier,
		paths: append(postgreSQLPaths("users"), postgreSQLPaths("databases")...),
	}, {
		Name: "password-secret", Label: "Password Secret", Hint: "The Secret that has the owner's password under the key password.",
		fallback: func(f *Form) string { return f.name() + "-password" }, paths: postgreSQLPaths("users[0].passwordSecretKeyRef"),
	}, {
		Name: "clients", Label: "Clients", Type: Words, Hint: "The subnets from which clients may log in.", paths: postgreSQLPaths("clients"),
		defaultText: "the network of the virtual IP",
		fallback: func(f *Form) string {
			network, _ := networkOf(f.clientNetworks(), f.groupAddress())
			return strings.Join(network.CIDRs, ", ")
		},
	}}}
}

func buildPostgreSQL(d *draft) {
	d.addGroup(v1alpha1.GroupModeFailover)
	database, owner := d.get("database"), d.get("owner")
	server := &v1alpha1.PostgreSQL{
		Version: d.number("pg-version", d.get("pg-version"), 1, math.MaxInt8), Port: d.port("port", d.get("port")),
		DataDirectory: d.get("data-dir"), BinDirectory: d.get("bin-dir"), Clients: d.words("clients"), Parameters: d.parameters(),
	}
	d.prepare(fmt.Sprintf("Install PostgreSQL on each host with a copy, and open TCP port %d between them.", server.Port),
		fmt.Sprintf("apt install postgresql-%d", server.Version))
	if secret := d.localSecret("password-secret", "The owner cannot log in without it.", `--from-literal=password="$(openssl rand -hex 16)"`); secret != nil {
		if !d.Typed("password-secret") {
			d.Preparations[len(d.Preparations)-1].Password = secret.Name
		}
		server.Users = []v1alpha1.PostgreSQLUser{{Name: owner, PasswordSecretKeyRef: v1alpha1.SecretKeyReference{Name: secret.Name, Key: "password"}}}
		server.Databases = []v1alpha1.PostgreSQLDatabase{{Name: database, Owner: owner}}
		d.Usage = Instruction{Text: "Read the password, and connect:", Commands: []string{
			fmt.Sprintf(manual.Commands("kubectl -n %s get secret %s -o jsonpath='{.data.password}' | base64 -d"), d.namespace(), secret.Name),
			shellquote.Join("psql", "-h", d.groupAddress().String(), "-p", d.get("port"), "-U", owner, database),
		}}
	}
	db := d.addResource("db", v1alpha1.TypePostgreSQL, v1alpha1.ResourceParameters{PostgreSQL: server})
	db.Spec.PossibleOwners = d.replicaNodes()
	d.addAddress(db)
}
