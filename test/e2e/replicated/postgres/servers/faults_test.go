package servers

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
)

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// fault is damage to one copy.
type fault struct {
	// script applies it. undo is what an operator does about a missing volume.
	script, undo string
	// whileRunning is false if the host is down meanwhile.
	whileRunning bool
	// evident is true if a promotion can see the fault, so that every copy must rejoin.
	evident bool
	// table is the table whose own file is damaged, or "".
	table string
}

// takeSnapshot copies the node's volumes to old in its directory.
func (n *node) takeSnapshot() {
	n.exclusively(func() {
		defer n.freeze()()
		n.sh("cd " + n.dir + `; mkdir -p old/srv; cp -a wal space old; cp -a "$data" old/srv
mkdir old/srv/data.quorate; cp -a "$data.quorate"/manages-* old/srv/data.quorate`)
	})
}

func (s *scenario) drawFault(victim *node) fault {
	return pick(s.random, s.fileFault, s.fileFault, s.fileFault, s.volumeFault, s.toolFault)(victim)
}

// fileFault draws a class of files first, because most files are catalogs that nothing reads.
func (s *scenario) fileFault(victim *node) fault {
	tableOf := map[string]string{}
	for _, table := range tables {
		tableOf[s.value("SELECT pg_relation_filepath('"+table+"')")] = table
	}
	class := pick(s.random,
		"find -L * -type f -size +0",
		"find * -type f ! -path 'base/*' ! -path 'global/[0-9]*'",
		"ls global/pg_control pg_xact/* pg_wal/*.history",
		"echo pg_wal/"+s.value("SELECT pg_walfile_name(pg_current_wal_lsn())"),
		"echo "+s.value("SELECT string_agg(pg_relation_filepath(r), ' ') FROM unnest('{t,u,u_pkey}'::regclass[]) r"),
		"echo "+s.value("SELECT string_agg(pg_relation_filepath(r), ' ') "+
			"FROM unnest('{t,pg_class,pg_attribute,pg_authid,pg_class_oid_index}'::regclass[]) r"),
	)
	files := strings.Fields(victim.sh(`cd "$data"; ` + class + " 2>/dev/null || true"))
	slices.Sort(files)
	name := files[int(s.random.Float64()*float64(len(files)))]
	part := fmt.Sprintf("$((size * %d / 4))", s.random.IntN(4))
	change := pick(s.random,
		`rm "$file"`,
		`truncate -s `+part+` "$file"`,
		`truncate -s `+part+` "$file"; truncate -s $size "$file"`,
		fmt.Sprintf(`cat "%s/old${file#%[1]s}" >"$file"`, victim.dir),
	)
	return fault{
		script:       fmt.Sprintf(`file=$(realpath "$data/%s"); size=$(stat -c %%s "$file"); %s`, name, change),
		whileRunning: s.random.IntN(3) == 0, table: tableOf[name],
		evident: filepath.Dir(name) == "pg_wal" && filepath.Ext(name) == "",
	}
}

// volumeFault leaves an empty mount point, or reverts all volumes.
func (s *scenario) volumeFault(victim *node) fault {
	name := "srv"
	if s.layout == ownVolumes {
		name = pick(s.random, "srv", "wal", "space")
	}
	dir := filepath.Join(victim.dir, name)
	missing := fault{script: fmt.Sprintf("mv %s %[1]s.away; mkdir %[1]s", dir), undo: "mv -T " + dir + ".away " + dir}
	reverted := fault{script: "cd " + victim.dir + "; mkdir hidden; mv srv wal space hidden; mv old/* ."}
	f := pick(s.random, missing, missing, reverted)
	f.evident = true
	f.whileRunning = s.random.IntN(3) == 0 && victim != s.primary
	return f
}

func (s *scenario) toolFault(*node) fault {
	const (
		removeWAL  = `rm "$data"/pg_wal/0*; `
		cleanWAL   = asPostgres + `pg_archivecleanup "$data/pg_wal" FFFFFFFFFFFFFFFFFFFFFFFF; `
		checksums  = singleUser + asPostgres + `pg_checksums --disable -D "$data"`
		initialize = `rm -r "$data"/*; ` + asPostgres + `initdb --no-sync --wal-segsize=1 "$data"`
		promote    = unlock + asPostgres + `sh -c 'cd "$data"; touch standby.signal
pg_ctl start -D . -l /dev/null -o "-c listen_addresses= -k $data" && pg_ctl promote -D .; pg_ctl stop -D .'`
	)
	return fault{evident: true, script: pick(s.random,
		resetWAL, resetWAL+startByHand, resetWAL+singleUser, removeWAL+resetWAL+startByHand,
		startByHand, singleUser, cleanWAL, checksums, initialize, promote,
	)}
}
