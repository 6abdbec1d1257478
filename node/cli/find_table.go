package cli

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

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

// tablesNamed returns the table that a name means in the default database, or else all whose names end with it.
func tablesNamed(tables []web.TableHealth, name string) (found []web.TableHealth) {
	unquoted := strings.ReplaceAll(name, "`", "")
	for i := range tables {
		full := tables[i].Name
		if short := web.Unqualified(full); short == web.Unqualified(name) || short == web.Unqualified(unquoted) {
			return tables[i : i+1]
		} else if strings.HasSuffix(full, "."+unquoted) {
			found = append(found, tables[i])
		}
	}
	return found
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
		return !slices.ContainsFunc(web.InsertedTables(j.Name), func(t string) bool {
			return strings.HasSuffix("."+t, "."+web.Unqualified(table))
		})
	})
}
