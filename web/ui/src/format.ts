// How numbers, durations and times are written: three digits and a unit, with a space that does not break.

const nb = '\u00a0'

function three(n: number): string {
  if (n >= 100) return n.toFixed(0)
  if (n >= 10) return n.toFixed(1)
  return n >= 1 ? n.toFixed(1) : n === 0 ? '0' : n.toFixed(n >= 0.1 ? 1 : 2)
}

/** A count or a rate with its unit apart, so that the unit can be set lighter. */
export function scaled(n: number): [string, string] {
  for (const [limit, unit] of [[1e9, 'G'], [1e6, 'M'], [1e3, 'k']] as const) {
    if (Math.abs(n) >= limit * 0.9995) return [three(n / limit), unit]
  }
  return [Number.isInteger(n) ? String(n) : three(n), '']
}

export function rate(n: number): string {
  const [v, unit] = scaled(n < 0.05 ? 0 : n)
  return v + nb + unit + '/s'
}

export function count(n: number): string {
  return n.toLocaleString('en-US')
}

export function size(bytes: number): string {
  for (const [limit, unit] of [[2 ** 30, 'GiB'], [2 ** 20, 'MiB'], [2 ** 10, 'KiB']] as const) {
    if (bytes >= limit) return three(bytes / limit) + nb + unit
  }
  return bytes + nb + 'B'
}

export function percent(share: number): string {
  return Math.round(100 * Math.min(1, Math.max(0, share))) + '%'
}

/** A duration in milliseconds, in two units at most. */
export function span(ms: number): string {
  if (ms < 1000) return Math.round(ms) + nb + 'ms'
  const s = ms / 1000
  if (s < 10) return s.toFixed(1) + nb + 's'
  const units: [number, string][] = [[86400, 'd'], [3600, 'h'], [60, 'min'], [1, 's']]
  const i = units.findIndex(([n]) => s >= n)
  const [n, unit] = units[i]
  const whole = Math.floor(s / n)
  let text = whole + nb + unit
  const next = units[i + 1]
  if (next) {
    const rest = Math.floor((s - whole * n) / next[0])
    if (rest > 0) text += nb + rest + nb + next[1]
  }
  return text
}

const two = (n: number) => String(n).padStart(2, '0')

function clock(d: Date): string {
  return `${two(d.getHours())}:${two(d.getMinutes())}:${two(d.getSeconds())}`
}

const days = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat']
const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

/** A time of the clock, with the day if that is not today, with the year if it is far away. */
export function when(ms: number, now: number, fine = false): string {
  const d = new Date(ms)
  const text = clock(d) + (fine ? '.' + String(d.getMilliseconds()).padStart(3, '0') : '')
  if (d.toDateString() === new Date(now).toDateString()) return text
  const day = `${d.getDate()}${nb}${months[d.getMonth()]}`
  if (Math.abs(now - ms) < 300 * 86400e3) return `${days[d.getDay()]}${nb}${day}, ${text}`
  return `${day}${nb}${d.getFullYear()}, ${text}`
}

/** Event time before the first record, and after the last. */
export const noTime = -(2 ** 63)
export const endOfTime = 2 ** 63 - 1

export function eventTime(t: number, now: number): string {
  if (t <= noTime / 2) return ''
  if (t >= endOfTime / 2) return 'end'
  return when(t, now)
}

/** States as people say them. */
export function stateText(s: string): string {
  const text = s.toLowerCase().replaceAll('_', ' ')
  return text.charAt(0).toUpperCase() + text.slice(1)
}

export function plural(n: number, one: string, many = one + 's'): string {
  return `${count(n)} ${n === 1 ? one : many}`
}

/** A member's name without the part that changes with each start. */
export function nodeName(member: string): string {
  return member.split('-').slice(0, 2).join('-')
}

/** A name or a plan of SQL without the default catalog and database. */
export const unqualified = (text: string) => text.replaceAll('default_catalog.default_database.', '')

/** Breaks a text into lines of at most n characters, between words where it can. */
export function wrap(text: string, n: number): string[] {
  return text.match(new RegExp(`\\S(?:.{0,${n - 1}}(?=\\s|$)|.{${n - 1}})`, 'gsu')) ?? []
}
