package nexmark

import (
	"sort"
	"time"

	"github.com/weirstream/weir/stream"
)

// A model gives a query's result over the first n events, in the plainest way: what the query says, over everything there
// is, on one goroutine, with maps and slices. Models and jobs have events, rows and the cut of texts in common, nothing else.
type model func(g *Generator, n int64) Result

// models are the plain programs.
var models = map[string]model{
	"q0": plainQ0, "q1": plainQ1, "q2": plainQ2, "q3": plainQ3, "q4": plainQ4, "q5": plainQ5, "q7": plainQ7, "q8": plainQ8,
	"q9": plainQ9, "q11": plainQ11, "q12": plainQ12, "q15": plainQ15, "q16": plainQ16, "q17": plainQ17, "q18": plainQ18,
	"q19": plainQ19, "q20": plainQ20,
	"q10": plainQ10, "q13": plainQ13, "q14": plainQ14, "q21": plainQ21, "q22": plainQ22, "q23": plainQ23,
}

// each calls f with each event.
func each(g *Generator, n int64, f func(e *Event)) {
	var events [16]Event
	var times [len(events)]stream.Time
	for i := int64(0); i < n; i += int64(len(events)) {
		some := events[:min(n-i, int64(len(events)))]
		g.Make(i, 1, some, times[:len(some)])
		for at := range some {
			f(&some[at])
		}
	}
}

func eachBid(g *Generator, n int64, f func(b *Bid)) {
	each(g, n, func(e *Event) {
		if e.Kind == KindBid {
			f(&e.Bid)
		}
	})
}

func plainQ0(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) {
		o := Offer{b.Auction, b.Bidder, b.Price, b.Time, b.Extra}
		r.Add(1, o.hash())
	})
	return r
}

func plainQ1(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) {
		o := Offer{b.Auction, b.Bidder, b.Price * 908, b.Time, b.Extra}
		r.Add(1, o.hash())
	})
	return r
}

func plainQ2(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) {
		if b.Auction%123 == 0 {
			r.Add(1, (&AuctionPrice{b.Auction, b.Price}).hash())
		}
	})
	return r
}

func plainQ3(g *Generator, n int64) (r Result) {
	people, auctions := map[int64]Person{}, []Auction{}
	each(g, n, func(e *Event) {
		switch {
		case e.Kind == KindPerson && (e.Person.State == "OR" || e.Person.State == "ID" || e.Person.State == "CA"):
			people[e.Person.ID] = e.Person
		case e.Kind == KindAuction && e.Auction.Category == 10:
			auctions = append(auctions, e.Auction)
		}
	})
	for i := range auctions {
		if p, ok := people[auctions[i].Seller]; ok {
			r.Add(1, (&LocalItem{p.Name, p.City, p.State, auctions[i].ID}).hash())
		}
	}
	return r
}

// auctionsByID is all auctions.
func auctionsByID(g *Generator, n int64) map[int64]Auction {
	all := map[int64]Auction{}
	each(g, n, func(e *Event) {
		if e.Kind == KindAuction {
			all[e.Auction.ID] = e.Auction
		}
	})
	return all
}

// winners is the highest bid of each auction that was made while it ran, the earliest of several.
func winners(g *Generator, n int64, auctions map[int64]Auction) map[int64]Bid {
	best := map[int64]Bid{}
	eachBid(g, n, func(b *Bid) {
		a, ok := auctions[b.Auction]
		if !ok || b.Time < a.Time || b.Time > a.Expires {
			return
		}
		if w, ok := best[a.ID]; !ok || b.Price > w.Price || b.Price == w.Price && b.Time < w.Time {
			best[a.ID] = *b
		}
	})
	return best
}

func plainQ4(g *Generator, n int64) (r Result) {
	auctions := auctionsByID(g, n)
	sums, counts := map[int64]int64{}, map[int64]int64{}
	for id, b := range winners(g, n, auctions) {
		sums[auctions[id].Category] += b.Price
		counts[auctions[id].Category]++
	}
	for category, sum := range sums {
		r.Add(1, (&CategoryPrice{category, sum / counts[category]}).hash())
	}
	return r
}

func plainQ5(g *Generator, n int64) (r Result) {
	const size, slide = 10_000, 2_000
	windows := map[stream.Time]map[int64]int64{}
	eachBid(g, n, func(b *Bid) {
		for start := b.Time - b.Time%slide; start > b.Time-size; start -= slide {
			if windows[start] == nil {
				windows[start] = map[int64]int64{}
			}
			windows[start][b.Auction]++
		}
	})
	for _, counts := range windows {
		most := int64(0)
		for _, num := range counts {
			most = max(most, num)
		}
		for auction, num := range counts {
			if num == most {
				r.Add(1, (&AuctionCount{auction, num}).hash())
			}
		}
	}
	return r
}

func plainQ7(g *Generator, n int64) (r Result) {
	const size = 10_000
	highest := map[stream.Time]int64{} // by the window's end
	eachBid(g, n, func(b *Bid) {
		end := b.Time - b.Time%size + size
		highest[end] = max(highest[end], b.Price)
	})
	eachBid(g, n, func(b *Bid) {
		for end, price := range highest {
			if b.Price == price && b.Time >= end-size && b.Time <= end {
				o := Offer{b.Auction, b.Bidder, b.Price, b.Time, b.Extra}
				r.Add(1, o.hashQ7())
			}
		}
	})
	return r
}

func plainQ8(g *Generator, n int64) (r Result) {
	const size = 10_000
	type in struct {
		id    int64
		start stream.Time
	}
	names, sellers := map[in]string{}, map[in]bool{}
	each(g, n, func(e *Event) {
		start := e.Time() - e.Time()%size
		switch e.Kind {
		case KindPerson:
			names[in{e.Person.ID, start}] = e.Person.Name
		case KindAuction:
			sellers[in{e.Auction.Seller, start}] = true
		}
	})
	for at, name := range names {
		if sellers[at] {
			r.Add(1, (&Newcomer{at.id, name, at.start}).hash())
		}
	}
	return r
}

func plainQ9(g *Generator, n int64) (r Result) {
	auctions := auctionsByID(g, n)
	for id, b := range winners(g, n, auctions) {
		r.Add(1, (&WinningBid{auctions[id], b.Bidder, b.Price, b.Time, b.Extra}).hash())
	}
	return r
}

func plainQ11(g *Generator, n int64) (r Result) {
	const gap = 10_000
	bids := map[int64][]stream.Time{}
	eachBid(g, n, func(b *Bid) { bids[b.Bidder] = append(bids[b.Bidder], b.Time) })
	for bidder, at := range bids {
		sort.Slice(at, func(i, j int) bool { return at[i] < at[j] })
		first := 0
		for i := range at {
			if i+1 == len(at) || at[i+1]-at[i] > gap {
				r.Add(1, (&BidderCount{bidder, int64(i + 1 - first), at[first], at[i] + gap}).hash())
				first = i + 1
			}
		}
	}
	return r
}

func plainQ12(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) { r.Add(1, (&BidderCount{Bidder: b.Bidder}).hashQ12()) })
	return r
}

// date is the day and the minute of a time.
func date(t stream.Time) (day, minute string) {
	at := time.UnixMilli(int64(t)).UTC()
	return at.Format("2006-01-02"), at.Format("15:04")
}

// distinct counts bids, and sees who made them and for what.
type distinct struct {
	minute            string
	bids              [ranks]int64
	bidders, auctions [ranks]map[int64]bool
}

func (d *distinct) add(b *Bid) {
	_, minute := date(b.Time)
	d.minute = max(d.minute, minute)
	rank := 1
	if b.Price >= 10_000 {
		rank = 2
	}
	if b.Price >= 1_000_000 {
		rank = 3
	}
	for _, i := range []int{0, rank} {
		if d.bidders[i] == nil {
			d.bidders[i], d.auctions[i] = map[int64]bool{}, map[int64]bool{}
		}
		d.bids[i]++
		d.bidders[i][b.Bidder], d.auctions[i][b.Auction] = true, true
	}
}

func (d *distinct) counts() (c BidCounts) {
	c.Bids = d.bids
	for i := range ranks {
		c.Bidders[i], c.Auctions[i] = int64(len(d.bidders[i])), int64(len(d.auctions[i]))
	}
	return c
}

func plainQ15(g *Generator, n int64) (r Result) {
	days := map[string]*distinct{}
	eachBid(g, n, func(b *Bid) {
		day, _ := date(b.Time)
		if days[day] == nil {
			days[day] = &distinct{}
		}
		days[day].add(b)
	})
	for day, d := range days {
		r.Add(1, (&DayCounts{day, d.counts()}).hash())
	}
	return r
}

func plainQ16(g *Generator, n int64) (r Result) {
	type key struct{ channel, day string }
	all := map[key]*distinct{}
	eachBid(g, n, func(b *Bid) {
		day, _ := date(b.Time)
		k := key{b.Channel, day}
		if all[k] == nil {
			all[k] = &distinct{}
		}
		all[k].add(b)
	})
	for k, d := range all {
		r.Add(1, (&ChannelCounts{k.channel, k.day, d.minute, d.counts()}).hash())
	}
	return r
}

func plainQ17(g *Generator, n int64) (r Result) {
	type key struct {
		auction int64
		day     string
	}
	prices := map[key][]int64{}
	eachBid(g, n, func(b *Bid) {
		day, _ := date(b.Time)
		k := key{b.Auction, day}
		prices[k] = append(prices[k], b.Price)
	})
	for k, of := range prices {
		row := AuctionDay{Auction: k.auction, Day: k.day, Min: of[0]}
		for _, p := range of {
			row.Bids[0]++
			switch {
			case p < 10_000:
				row.Bids[1]++
			case p < 1_000_000:
				row.Bids[2]++
			default:
				row.Bids[3]++
			}
			row.Min, row.Max, row.Sum = min(row.Min, p), max(row.Max, p), row.Sum+p
		}
		row.Average = row.Sum / int64(len(of))
		r.Add(1, row.hash())
	}
	return r
}

func plainQ18(g *Generator, n int64) (r Result) {
	type key struct{ bidder, auction int64 }
	last := map[key]Bid{}
	eachBid(g, n, func(b *Bid) {
		k := key{b.Bidder, b.Auction}
		if old, ok := last[k]; !ok || b.Time >= old.Time {
			last[k] = *b
		}
	})
	for _, b := range last {
		r.Add(1, b.hashLast())
	}
	return r
}

func plainQ19(g *Generator, n int64) (r Result) {
	bids := map[int64][]Bid{}
	eachBid(g, n, func(b *Bid) { bids[b.Auction] = append(bids[b.Auction], *b) })
	for _, of := range bids {
		sort.Slice(of, func(i, j int) bool { return of[i].Price > of[j].Price })
		for i := range min(len(of), 10) {
			r.Add(1, (&RankedBid{of[i], int64(i + 1)}).hash())
		}
	}
	return r
}

func plainQ20(g *Generator, n int64) (r Result) {
	auctions := auctionsByID(g, n)
	eachBid(g, n, func(b *Bid) {
		if a, ok := auctions[b.Auction]; ok && a.Category == 10 {
			r.Add(1, (&AuctionBid{*b, a}).hash())
		}
	})
	return r
}
