import { render } from 'preact'
import './weir.css'
import 'uplot/dist/uPlot.min.css'
import './more.css'
import { Actors } from './actors'
import { type Watch, useLive } from './api'
import { Frame } from './frame'
import { JobPage } from './job'
import { Lineage } from './lineage'
import { Logs } from './logs'
import { Overview } from './overview'
import { Empty } from './parts'
import { route } from './route'
import { Sql } from './sql'
import { Start } from './start'
import { TablesPage } from './tables'

function App() {
  const [first, id, page] = route.value.parts
  const { data: watch } = useLive<Watch>('weir/v1/watch', first && first !== 'tables' ? 5000 : 1000)
  document.title = [page, id ?? first, 'Weir'].filter(Boolean).join(' · ')
  return <Frame watch={watch}>{view(watch, first, id, page)}</Frame>
}

function view(watch: Watch | undefined, first = '', id = '', page = '') {
  if (first === '') return <Overview watch={watch} />
  if (first === 'jobs' && id) return <JobPage key={id} id={id} page={page} glance={watch?.jobs.find((j) => j.id === id)} />
  if (first === 'actors') return <main id="main" tabIndex={-1}><Actors jobs={watch?.jobs} /></main>
  if (first === 'logs') return <main id="main" tabIndex={-1}><Logs jobs={watch?.jobs} /></main>
  if (first === 'lineage') return <main id="main" tabIndex={-1}>{watch && <Lineage watch={watch} />}</main>
  if (first === 'tables') return <main id="main" tabIndex={-1}>{watch && <TablesPage watch={watch} name={id} />}</main>
  if (first === 'sql') return <Sql />
  if (first === 'start') return <Start />
  return <main id="main" tabIndex={-1}><Empty title="There is no such page."><a href="#/">Back to the overview</a></Empty></main>
}

render(<App />, document.getElementById('app')!)
