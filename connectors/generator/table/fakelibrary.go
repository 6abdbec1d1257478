package table

import (
	_ "embed" // datafaker.txt
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/brianvoe/gofakeit/v7/data"

	"github.com/weirstream/weir/internal/nearest"
)

// fromLibrary has the Datafaker methods whose words gofakeit supplies, as patterns for compose. Only its word lists are
// imported: the rest of the library uses templates, which would keep the linker from dropping any unused method of any
// package, and add a fifth to the binary.
var fromLibrary = map[string]string{
	"name.firstname": "{person.first}", "name.lastname": "{person.last}", "name.prefix": "{person.prefix}", "name.suffix": "{person.suffix}",
	"name.fullname": "{person.first} {person.last}", "name.name": "{person.first} {person.last}", "name.title": "{job.title}",
	"name.username": "~{person.first}.{person.last}", "internet.username": "~{person.first}.{person.last}",
	"internet.emailaddress": "~{person.first}.{person.last}@example.com", "internet.safeemailaddress": "~{person.last}####@example.com",

	"address.city": "{address.city}", "address.cityname": "{address.city}",
	"address.state": "{address.state}", "address.stateabbr": "{address.state_abr}",
	"address.country": "{address.country}", "address.countrycode": "{address.country_abr}", "address.postcode": "#####",
	"address.buildingnumber": "%##", "address.streetaddressnumber": "%##", "address.secondaryaddress": "{address.unit} %##",
	"address.streetname": "{address.street_name}", "address.streetprefix": "{address.street_prefix}",
	"address.streetsuffix":  "{address.street_suffix}",
	"address.streetaddress": "%## {address.street_name}{address.street_suffix}", "address.timezone": "{timezone.region}",
	"address.fulladdress": "%## {address.street_name}{address.street_suffix}, {address.city}, {address.state} #####",

	"animal.name": "{animal.animal}", "cat.breed": "{animal.cat}", "dog.breed": "{animal.dog}", "dog.name": "{animal.petname}",
	"app.author": "{person.first} {person.last}", "app.name": "{color.full} {animal.animal}", "app.version": "%.#.#",
	"aviation.aircraft": "{airline.airplane}", "aviation.flight": "{address.country_abr}%###",
	"beer.hop": "{beer.hop}", "beer.malt": "{beer.malt}", "beer.name": "{beer.name}",
	"beer.style": "{beer.style}", "beer.yeast": "{beer.yeast}",
	"book.author": "{book.author}", "book.genre": "{book.genre}", "book.title": "{book.title}",
	"food.dish": "{food.dinner}", "food.fruit": "{food.fruit}", "food.vegetable": "{food.vegetable}",
	"color.name": "{color.safe}", "music.genre": "{song.genre}", "hobby.activity": "{person.hobby}",

	"business.securitycode": "###", "finance.usroutingnumber": "0%#######", "idnumber.ssnvalid": "1##-%#-%###",
	"currency.code": "{currency.short}", "currency.name": "{currency.long}",
	"money.currency": "{currency.long}", "money.currencycode": "{currency.short}",
	"country.currency": "{currency.long}", "country.currencycode": "{currency.short}", "country.name": "{address.country}",
	"country.countrycode2": "~{address.country_abr}", "nation.language": "{language.long}",
	"commerce.department": "{product.category}", "commerce.productname": "{product.adjective} {product.material} {product.name}",
	"commerce.brand": "{company.name}", "commerce.material": "{product.material}", "commerce.vendor": "{company.name}",
	"company.bs": "{company.bs}", "company.buzzword": "{company.buzzwords}", "company.catchphrase": "{company.buzzwords} {company.bs}",
	"company.name": "{company.name}", "company.profession": "{job.title}", "company.suffix": "{company.suffix}",
	"job.field": "{job.level}", "job.position": "{job.title}", "job.seniority": "{job.descriptor}", "job.title": "{job.title}",
	"university.name": "{school.name} University",

	"file.extension": "{file.extension}", "file.mimetype": "{file.mime_type}", "programminglanguage.name": "{language.programming}",
	"hacker.abbreviation": "{hacker.abbreviation}", "hacker.adjective": "{hacker.adjective}",
	"hacker.ingverb": "{hacker.ingverb}", "hacker.noun": "{hacker.noun}", "hacker.verb": "{hacker.verb}",
	"internet.domainsuffix": "{internet.domain_suffix}", "internet.httpmethod": "{internet.http_method}", "lorem.word": "{lorem.word}",
	"vehicle.cartype": "{car.type}", "vehicle.fueltype": "{car.fuel_type}", "vehicle.make": "{car.maker}",
	"vehicle.manufacturer": "{car.maker}", "vehicle.model": "{car.model}", "vehicle.transmission": "{car.transmission_type}",
}

// computed has the methods that no pattern describes. None depends on the clock, so a restored job generates the same rows.
var computed = map[string]fake{
	"finance.iban": iban, "business.creditcardnumber": cardNumber, "business.creditcardtype": choice(data.CreditCardTypes...),
	"color.hex":       func(r *random, _ time.Time) string { return fmt.Sprintf("#%06X", r.below(1<<24)) },
	"demographic.sex": choice("male", "female"), "gender.binarytypes": choice("male", "female"), "internet.uuidv4": uuid,
	"lorem.sentence": sentence,
	"lorem.paragraph": func(r *random, t time.Time) string {
		return sentence(r, t) + " " + sentence(r, t) + " " + sentence(r, t)
	},
}

// compose fills a pattern. {group.list} is a word of that list, # a digit, and % a digit other than 0. A leading ~ asks
// for lower case.
func compose(r *random, pattern string) string {
	if rest, lower := strings.CutPrefix(pattern, "~"); lower {
		return strings.ToLower(compose(r, rest))
	}
	var b strings.Builder
	for i := 0; i < len(pattern); i++ {
		switch c := pattern[i]; c {
		case '#':
			b.WriteByte('0' + byte(r.below(10)))
		case '%':
			b.WriteByte('1' + byte(r.below(9)))
		case '{':
			name, _, _ := strings.Cut(pattern[i+1:], "}")
			group, list, _ := strings.Cut(name, ".")
			all := data.Data[group][list]
			b.WriteString(all[r.below(uint64(len(all)))])
			i += len(name) + 1
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}

func sentence(r *random, _ time.Time) string {
	text := compose(r, "{lorem.word}"+strings.Repeat(" {lorem.word}", int(r.between(2, 8))))
	return strings.ToUpper(text[:1]) + text[1:] + "."
}

// iban is a German IBAN with valid check digits (ISO 13616).
func iban(r *random, _ time.Time) string {
	account := compose(r, strings.Repeat("#", 18))
	n, _ := new(big.Int).SetString(account+"131400", 10) // DE00, with letters as numbers from 10
	return fmt.Sprintf("DE%02d%s", 98-n.Mod(n, big.NewInt(97)).Int64(), account)
}

// cardNumber has 16 digits, of which the last is Luhn's check digit.
func cardNumber(r *random, _ time.Time) string {
	number, sum := compose(r, "4"+strings.Repeat("#", 14)), 0
	for i := range number {
		d := int(number[i]-'0') * (2 - i%2)
		sum += d/10 + d%10
	}
	return fmt.Sprint(number, (10-sum%10)%10)
}

//go:embed datafaker.txt
var datafakerText string

// datafakerNames is the set of provider.method for which Datafaker has strings, in lower case and without underscores.
var datafakerNames = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	for line := range strings.Lines(datafakerText) {
		if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
			for _, method := range words[1:] {
				names[words[0]+"."+method] = true
			}
		}
	}
	return names
})

// otherFake makes a method that is not in fakers; key is its name in lower case and without underscores. One that
// Datafaker has and the library does not gets placeholder names.
func otherFake(name, key string) (fake, error) {
	if pattern := fromLibrary[key]; pattern != "" {
		return func(r *random, _ time.Time) string { return compose(r, pattern) }, nil
	}
	if generate := computed[key]; generate != nil {
		return generate, nil
	}
	if datafakerNames()[key] {
		return wordsOf(key), nil
	}
	known := slices.AppendSeq(slices.Collect(maps.Keys(fakers)), maps.Keys(datafakerNames()))
	slices.Sort(known)
	if best := nearest.Of(key, known, max(1, len(key)/5)); best != "" {
		return nil, fmt.Errorf("#{%s} is not a known expression; did you mean #{%s}?", name, best)
	}
	return nil, fmt.Errorf("#{%s} is not a known expression; #{Options.option 'a','b'} and #{regexify '[a-z]{4}'} make values of your own", name)
}
