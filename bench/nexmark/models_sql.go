package nexmark

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/bench/runner"
)

// sqlOnly are the queries that have no Go job. This file has their models.
var sqlOnly = []string{"q10", "q13", "q14", "q21", "q22", "q23"}

func bidHash(b *Bid, price int64) runner.Hash {
	return runner.NewHash().Long(b.Auction).Long(b.Bidder).Long(price)
}

func plainQ10(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) {
		at := time.UnixMilli(int64(b.Time)).UTC()
		r.Add(1, bidHash(b, b.Price).Long(int64(b.Time)).Text(b.Extra).Text(at.Format(time.DateOnly)).Text(at.Format("15:04")).Sum())
	})
	return r
}

func plainQ13(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) {
		r.Add(1, bidHash(b, b.Price).Long(int64(b.Time)).Text(strconv.FormatInt(b.Auction%sideKeys, 10)).Sum())
	})
	return r
}

func plainQ14(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) {
		thousandths, period := 908*b.Price, "otherTime"
		if thousandths <= 1_000_000_000 || thousandths >= 50_000_000_000 {
			return
		}
		if hour := time.UnixMilli(int64(b.Time)).UTC().Hour(); hour >= 8 && hour <= 18 {
			period = "dayTime"
		} else if hour <= 6 || hour >= 20 {
			period = "nightTime"
		}
		r.Add(1, bidHash(b, thousandths).Text(period).Long(int64(b.Time)).Text(b.Extra).Long(int64(strings.Count(b.Extra, "c"))).Sum())
	})
	return r
}

func plainQ21(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) {
		_, id, found := strings.Cut(b.URL, "&channel_id=")
		if hot := slices.Index([]string{"Apple", "Google", "Facebook", "Baidu"}, b.Channel); hot >= 0 {
			id, found = strconv.Itoa(hot), true
		}
		if found {
			r.Add(1, bidHash(b, b.Price).Text(b.Channel).Text(id).Sum())
		}
	})
	return r
}

func plainQ22(g *Generator, n int64) (r Result) {
	eachBid(g, n, func(b *Bid) {
		dirs := strings.Split(b.URL, "/")
		r.Add(1, bidHash(b, b.Price).Text(b.Channel).Text(dirs[3]).Text(dirs[4]).Text(dirs[5]).Sum())
	})
	return r
}

func plainQ23(g *Generator, n int64) (r Result) {
	names, sales := map[int64]string{}, map[int64][]Auction{}
	each(g, n, func(e *Event) {
		switch e.Kind {
		case KindPerson:
			names[e.Person.ID] = e.Person.Name
		case KindAuction:
			sales[e.Auction.Seller] = append(sales[e.Auction.Seller], e.Auction)
		}
	})
	eachBid(g, n, func(b *Bid) {
		if name, known := names[b.Bidder]; known {
			for _, a := range sales[b.Bidder] {
				r.Add(1, runner.NewHash().Long(b.Bidder).Long(b.Price).Text(b.URL).Text(name).Text(a.ItemName).Long(int64(a.Time)).Sum())
			}
		}
	})
	return r
}
