package cli

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file lets a command name a job by a table: a materialized table that the job refreshes, or a table that it inserts into.

// tables returns the materialized tables that the user may see. A node of release 0.5 lists none.
func (s *session) tables() ([]web.TableHealth, error) {
	h, err := s.ClusterHealth(s.ctx)
	if status := client.StatusOf(err); status == http.StatusNotFound || status == http.StatusForbidden {
		return nil, nil
	}
	return h.Tables, err
}

func tableNames(tables []web.TableHealth) (names []string) {
	for i := range tables {
		names = append(names, web.Unqualified(tables[i].Name))
	}
	return names
}

// tablesOfJob returns the full names of the tables that a job refreshes.
func tablesOfJob(tables []web.TableHealth, job string) (names []string) {
	for i := range tables {
		if tables[i].Job == job {
			names = append(names, tables[i].Name)
		}
	}
	return names
}

// isTable reports whether a name means a table, as it would in SQL's default database.
func isTable(name, table string) bool {
	unquoted := strings.ReplaceAll(name, "`", "")
	return slices.ContainsFunc([]string{name, unquoted, "default_catalog." + unquoted}, func(form string) bool {
		return web.Unqualified(form) == web.Unqualified(table)
	})
}

// tablesNamed returns the table that a name means. Failing that, it looks in other databases, unless the command needs a
// running job, which it may change.
func tablesNamed(tables []web.TableHealth, name string, w which) (found []web.TableHealth) {
	for i := range tables {
		if isTable(name, tables[i].Name) {
			return tables[i : i+1]
		} else if w == anyJob && strings.HasSuffix(tables[i].Name, "."+name) {
			found = append(found, tables[i])
		}
	}
	return found
}

// jobToEnd finds the live job that a command is to end. It refuses a table's name if the job also refreshes other tables, because their
// refresh would end too.
func (s *session) jobToEnd(name string) (web.Job, error) {
	j, err := s.job(name, liveJob)
	if err != nil || identifies(name, j) || !strings.HasPrefix(j.Name, web.TableJobPrefix) {
		return j, err
	}
	tables, err := s.tables()
	if shared := tablesOfJob(tables, j.ID); len(shared) > 1 {
		return web.Job{}, usageError{fmt.Errorf("job %s refreshes %s: give its id to end it for all of them, or run "+
			"ALTER MATERIALIZED TABLE %s SUSPEND", j.ID, printable(web.Unqualified(listed(shared))), name)}
	}
	return j, err
}

// jobOfTable returns the job of the only table in meant.
func jobOfTable(all []web.Job, meant []web.TableHealth, w which) (web.Job, error) {
	if len(meant) > 1 {
		return web.Job{}, usageError{fmt.Errorf("%d tables have this name: specify one of %s", len(meant), listed(tableNames(meant)))}
	}
	t := meant[0]
	i := slices.IndexFunc(all, func(j web.Job) bool { return j.ID == t.Job })
	if i < 0 || w == liveJob && all[i].State.Terminal() {
		name := web.Unqualified(t.Name)
		return web.Job{}, notFound{fmt.Errorf("no job is running for the table %s: it is %s; see node why %s", name, t.State, quoted(name))}
	}
	return all[i], nil
}

// jobsInserting returns the jobs that are named after an INSERT into a table.
func jobsInserting(all []web.Job, table string) []web.Job {
	return slices.DeleteFunc(slices.Clone(all), func(j web.Job) bool {
		return !slices.ContainsFunc(web.InsertedTables(j.Name), func(t string) bool { return isTable(table, t) })
	})
}
