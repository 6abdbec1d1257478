package pgwire

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
)

// dialectTable is valid in PostgreSQL and in its dialect. As a view it also shows that a stored query keeps its dialect.
const dialectTable = `CREATE VIEW t AS SELECT id, s::int2, i::int4, b::int8, n::numeric(12,2), m::numeric(20,5), r::float4, f::float8,
 x::text, v::varchar(8), o::bool, d::date, ts::timestamp, tz::timestamptz FROM (VALUES
 (1, '1', '7', '3000000000', '1.25', '0.00012', '0.5', '2.5', 'Ann', 'a%b', 't', '2026-01-31',
  '2026-03-29 02:30:00', '2026-10-25 00:30:00Z'),
 (2, '-3', '-20', '-5', '-2.50', '123456.789', '-1.25', '-0.125', '', 'ann', 'f', '2024-02-29',
  '1999-12-31 23:59:59.5', '2026-10-25 01:30:00Z'),
 (3, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
 (4, '0', '0', '0', '0', '0', '0', '0', ' é b ', '12', 't', '1969-12-31', '1969-07-20 20:17:40.123456', '2026-03-28 01:30:00.25Z'),
 (5, '120', '7', '99', '9999.99', '-7.5', '1024', '1e6', 'x,y,,z', 'Ann', 'f', '2027-01-03', '2026-12-20 12:00:00', '2026-01-01 00:00:00Z')
) AS w (id, s, i, b, n, m, r, f, x, v, o, d, ts, tz)`

// dialectFunctions are valid in both too. In below, the column i hides the parameter.
const dialectFunctions = `CREATE FUNCTION half(numeric(3,1)) RETURNS numeric LANGUAGE sql IMMUTABLE STRICT RETURN coalesce($1, 1) * 0.5;
CREATE FUNCTION tagged(x varchar(1), n numeric) RETURNS text AS $$ SELECT concat(tagged.x, ';', half(n)); -- the end
$$ LANGUAGE sql;
CREATE FUNCTION name_of(k bigint) RETURNS text LANGUAGE sql AS 'SELECT x FROM t WHERE id >= k ORDER BY id';
CREATE FUNCTION below(i bigint) RETURNS int LANGUAGE sql AS 'SELECT count(*) FROM t WHERE i < below.i'`

// grammar has the alternatives of each symbol, separated by semicolons: first those that end the recursion, then the others. Capital
// letters in braces are symbols.
var grammar = map[string][2]string{
	"I": {"s;i;b;id;0;1;2;-3;10;2147483647;NULL::int", "({I} + {I});({I} - {I});({I} * {I});{I} / {I};{I} % {I};(- {I});abs({I});" +
		"({N})::int;({F})::bigint;({I})::smallint;length({T});strpos({T}, {T});position({T} in {T});({D} - {D});({B})::int;" +
		"coalesce({I}, {I});nullif({I}, {I});greatest({I}, {I});CASE WHEN {B} THEN {I} ELSE {I} END;mod({I}, {I});octet_length({T})"},
	"K": {"0;1;2;3;-1;-2;7;s", ""},
	"N": {"n;m;1.5;0.001;-2.50;1e3;100.0;'3.14'::numeric", "({N} + {X});({X} - {N});({N} * {X});({N} / {X});({I} / {N});({N} % {X});" +
		"round({N});round({X}, {K});trunc({N}, {K});floor({N});ceil({N});abs({N});sign({N});(- {N});({X})::numeric;({F})::numeric;" +
		"CAST({N} AS numeric(14,1));coalesce({N}, {X});least({N}, {X});nullif({X}, {N});CASE {I} WHEN {X} THEN {N} ELSE {X} END;" +
		"extract({FIELD} from {M});extract(epoch from {V});extract(hour from {V})"},
	"X": {"", "{I};{N}"},
	"Y": {"", "{I};{N};{F}"},
	"F": {"f;r;0.1::float8;'NaN'::float8;0.1::real", "({F} + {Y});({Y} - {F});({F} * {Y});({Y} / {F});round({F});floor({I});abs({F});" +
		"(- {F});({Y})::float8;({Y})::real;sqrt({F});sign({F});date_part('{FIELD}', {M});date_part('epoch', {V});coalesce({F}, {Y});" +
		"greatest({Y}, {F});nullif({Y}, {F});power({K}, 2);log(100)"},
	"T": {"x;v;'a';'';'Ann';',';'n é';NULL::text", "({T} || {T});({T} || {A});concat({A}, {A});concat_ws({T}, {A}, {A});upper({T});" +
		"lower({T});substring({T} from {K} for {K});" +
		"substr({T}, {K});left({T}, {K});right({T}, {K});trim({T});trim(leading {T} from {T});" +
		"rtrim({T}, {T});lpad({T}, {K}, {T});rpad({T}, {K});replace({T}, {T}, {T});split_part({T}, {T}, {K});reverse({T});md5({T});" +
		"repeat({T}, {K});({A})::text;({A})::varchar(3);coalesce({T}, {T});nullif({T}, {T});least({T}, {T});to_char({M}, '{PICTURE}');" +
		`CASE WHEN {B} THEN {T} ELSE {T} END;regexp_replace({T}, {RE}, {T});regexp_replace({T}, {RE}, '<\1\&\\\x>', 'gi');` +
		"substring({T} from {RE})"},
	"B": {"o;true;false;NULL::bool", "({Y} {OP} {Y});({T} {OP} {T});({M} {OP} {M});({V} {OP} {V});({B} AND {B});({B} OR {B});(NOT {B});" +
		"({A} IS NULL);({B} IS NOT TRUE);({Y} BETWEEN {Y} AND {Y});({Y} IN ({Y}, {Y}, {Y}));({T} NOT IN ({T}, {T}));({T} LIKE {LIKE});" +
		"({T} NOT ILIKE {LIKE});({T} ~ {RE});({T} !~* {RE});({I} = ANY('{1,7,NULL}'));({T} <> ALL(ARRAY['Ann', 'a']));" +
		"({M} {OP} '2026-03-29');({Y} {OP} '7');starts_with({T}, {T});({M} BETWEEN {M} AND {M})"},
	"D": {"d;date '2026-03-01';'2000-01-01'::date", "({D} + {K});({D} - {K});({M})::date;to_date('2026-12-20', 'YYYY-MM-DD');date({M})"},
	"S": {"ts;timestamp '2026-10-25 02:30:00.5'", "({S} + {V});({D} - {V});date_trunc('{UNIT}', {S});({M})::timestamp;({M})::timestamp(0);" +
		"({Z} AT TIME ZONE {ZONE});date_bin('15 minutes', {S}, {S});coalesce({D}, {S});make_timestamp(2026, 3, 29, {K}, 30, {Y})"},
	"Z": {"tz;timestamptz '2026-03-29 02:30';'2026-06-01T10:00:00+05:30'::timestamptz", "({Z} - {V});({V} + {Z});date_trunc('{UNIT}', {Z});" +
		"date_trunc('{UNIT}', {D});({M})::timestamptz;({S} AT TIME ZONE {ZONE});to_timestamp({Y});greatest({M}, {Z});" +
		"to_timestamp('2026-01-02 03:04:05.000006', 'YYYY-MM-DD HH24:MI:SS.US');date_trunc('day', {Z}, {ZONE})"},
	"M": {"", "{D};{S};{Z}"},
	"V": {"interval '1 day';interval '1 month';'-90 minutes'::interval;interval '1 year 2 mons -3 days 04:05:06.5';interval '2' hour;" +
		"interval '1.5h'", "({S} - {M});({Z} - {M});({V} + {V});({V} - {V});({V} * {K});({V} / 2);(- {V})"},
	"A": {"", "{I};{N};{F};{T};{B};{M};{V}"},
	"C": {"", "{I};{N};{T};{B};{M}"},
	"G": {"", "count(*);count({C});count(DISTINCT {C});sum({X});sum(f);avg({X});avg(r);min({C});max({Y});stddev({X});var_pop({X});" +
		"bool_or({B});bool_and({B});sum({X}) FILTER (WHERE {B});round(avg({X}), 2);string_agg({T}, {T} ORDER BY id DESC);" +
		"sum(DISTINCT {I});coalesce(sum({N}), 0) / count(*);string_agg(DISTINCT x, ',');array_agg({E} ORDER BY i {DIR}, id);" +
		"array_agg(DISTINCT {E});coalesce(array_agg(i ORDER BY id) FILTER (WHERE {B}), '{}');mode() WITHIN GROUP (ORDER BY {C} {DIR});" +
		"percentile_cont({SHARE}) WITHIN GROUP (ORDER BY {Y} {DIR});percentile_disc({SHARE}) WITHIN GROUP (ORDER BY {C} {DIR})"},
	"W": {"", "row_number();rank();dense_rank();ntile(2);percent_rank();cume_dist();lag({C});lead({C}, 2);sum({X});" +
		"avg({X});count(*);max({I});first_value({C});last_value({C});lag({I}, 1, {X});lead({T}, 2, {T});array_agg({E});lag(i, -1);lag(i, 1 + 1)"},
	"E": {"", "{I};{T};{B};{M};n;f"},
	"L": {"'{1,NULL,7}'::int[];ARRAY[]::bigint[];NULL::int[]", "ARRAY[{I}, {I}];ARRAY[{X}]::int[];coalesce({L}, {L})"},
	"U": {"", "ARRAY[{T}, {T}];string_to_array({T}, {T});regexp_match({T}, {RE})"},
	"R": {"", "{L};{U};ARRAY[{M}, {M}];ARRAY[{B}];({L})[{K}];({U})[{K}];(ARRAY[{Y}, {Y}])[{K}];cardinality({L});array_length({U}, {K});" +
		"array_to_string({L}, {T});array_to_string({U}, {T});{I} = ANY({L});{T} <> ALL({U});({L})[{K}:{K}];({U})[:{K}];({U})[{K}:]"},

	"DOC": {`'null';'1';'1.0';'-2.5e1';'"a"';'true';'[]';'{}';' [1, "a",null ,[1.00],{"a":1}]';'["a","b"]';'[1]';'{"a":1}';NULL;` +
		`'{"b":{"a":[0,2]}, "a":null,"Ann":"\u00e9\t","1":2}';'{"a":{"a":1},"a":[true,"b"]}'`, ""},
	"STEP": {"'a';'b';'1';0;1;-1;-9;s;x;NULL::text", ""},
	"PATH": {"'{}';'{a}';'{a,a}';'{b,a,-1}';'{a,b}';'{0}';'{+3,0}';'{a,NULL}';ARRAY[x];NULL", ""},
	"JV":   {"", "{A};{J};{JB};{L};{U};{CH};ARRAY[{M}]"},
	"J": {"{DOC}::json", "({J} -> {STEP});({J} #> {PATH});({JB})::json;to_json({JV});json_build_array({JV}, {JV});" +
		"json_build_object('a', {JV}, {A}, {JV});coalesce({J}, {DOC});json_extract_path({J}, 'a', '0')"},
	"JB": {"{DOC}::jsonb", "({JB} -> {STEP});({JB} #> {PATH});({J})::jsonb;to_jsonb({JV});jsonb_build_array({JV}, {JV});({JB} || {JB});" +
		"jsonb_build_object('a', {JV}, {A}, {JV});({JB} - {STEP});({JB} - {PATH}::text[]);jsonb_strip_nulls({JB});nullif({JB}, {DOC});" +
		"CASE WHEN {B} THEN {JB} ELSE {DOC} END"},
	"JX": {"", "{J};{JB};{J} ->> {STEP};{JB} ->> {STEP};{J} #>> {PATH};{JB} #>> {PATH};{JB} @> {JB};{DOC} <@ {JB};{JB} ? {T};{JB} ?| {PATH};" +
		"{JB} ?& {PATH};{JB} {OP} {JB};{JB} IN ({DOC}, {JB});({J})::text;{JB} || x;({JB})::int;({JB})::numeric;({JB})::bool;" +
		"json_typeof({J});jsonb_array_length({JB});ARRAY[{J}];lag({JB}) OVER (ORDER BY id);json_agg({JV}) OVER (ORDER BY id)"},
	"JG": {"", "json_agg({JV} ORDER BY id);jsonb_agg({JV} ORDER BY id DESC) FILTER (WHERE {B});jsonb_agg(DISTINCT {E});max({CH});" +
		"json_object_agg(id, {JV} ORDER BY id);jsonb_object_agg(i, {JV} ORDER BY id) FILTER (WHERE i > 0);array_agg({JB} ORDER BY id)"},
	"CH": {"x::char(5);v::char(3);'a '::bpchar", "({A})::char(4);({CH})::char;coalesce({CH}, {T});nullif({CH}, 'Ann')"},
	"CX": {"", "{CH};{CH} {OP} {CH};{CH} {OP} {T};{CH} || {T};concat_ws({CH}, {CH}, 1);upper({CH});length({CH});octet_length({CH});" +
		"{CH} LIKE {LIKE};{CH} ~ {RE};({CH})::varchar(4);{CH} IN ('Ann ', 'a');coalesce({T}, {CH});translate({T}, {T}, {T});" +
		"{I} << {I};{I} >> {K};{I} & {I} | {I} # {I};tagged({T}, {X});below({I});age({M}, {M});{L} && {L};{L} @> {L};{U} <@ {U};" +
		"ARRAY(SELECT {E} FROM t u WHERE u.id < t.id ORDER BY u.id DESC);ARRAY(SELECT unnest({L}));coalesce({L}, {L})::int2[];" +
		"array_remove({L}, {K});array_remove({U}, {T});array_remove(ARRAY[{E}], NULL)"},
	"FM":       {";FM", ""},
	"DIGITS":   {"9;999;0;000;909;9,999;0G000;99,990;9,999,999,999", ""},
	"DECIMALS": {";.9;.00;D99;.099;.909%;.9999990", ""},
	"SIGN":     {";;S;MI;PL;SG;mi", ""},
	"TEXT":     {`;;;$; ;%;"a b";€-`, ""},
	"NUMBER":   {"{FM}{TEXT}{SIGN}{TEXT}{DIGITS}{DECIMALS};{FM}{TEXT}{DIGITS}{DECIMALS}{TEXT}{SIGN}{TEXT};{FM}{DIGITS}{DECIMALS}PR{TEXT}", ""},
	"POSITIVE": {"abs(n) + 0.01;abs(m) + 1e-7;id * 0.3;1 + id * 1e-9;1 - id * 0.02;id * 1e13;10.0;0.5;id / 7.0;(100 * id)::numeric", ""},
	"MATH": {"", "sqrt({POSITIVE});sqrt({N});ln({POSITIVE});log({POSITIVE});log({POSITIVE}, {POSITIVE});exp({N} % 300);power({N}, {K});" +
		"power({POSITIVE}, {N} % 20);({POSITIVE}) ^ (id * 0.5);power({X}, {X} % 9)"},
	"QN": {"", "SELECT to_char({Y}, '{NUMBER}') FROM t ORDER BY id;SELECT to_char(({Y} * 1234.567)::real, '{NUMBER}') FROM t ORDER BY id;" +
		"SELECT to_char({F} * 12345678.9e4, '{FM}99999999{DIGITS}{DECIMALS}{SIGN}') FROM t ORDER BY id;" +
		"SELECT ({MATH})::text FROM t ORDER BY id;SELECT ({MATH})::text FROM t ORDER BY id"},
	"QJ": {"", "SELECT {JX} FROM t ORDER BY id;SELECT {JX} FROM t ORDER BY id;SELECT {JX} FROM t WHERE id = 1;SELECT {JG} FROM t;" +
		"SELECT {CX} FROM t ORDER BY id;SELECT {CX} FROM t ORDER BY id;SELECT to_char({Y}, '{FM}{DIGITS}{DECIMALS}') FROM t ORDER BY id;" +
		"SELECT id FROM t ORDER BY {JB} {DIR}, id;SELECT k -> {STEP}, k FROM (SELECT id, {JB} AS k FROM t) u ORDER BY id"},

	"ORDER": {"=;<>;<;<=;>;>=", ""},
	"EVERY": {"ANY;ALL", ""},
	"SET": {"", "unnest({L});unnest({U});unnest(ARRAY[{E}]);generate_series({K}, {K});generate_subscripts({L}, {K});" +
		"generate_subscripts({U}, 1, {B});regexp_split_to_table({T}, ',')"},
	"AX": {"", "{Y} {ORDER} {EVERY} ({L});{Y} {ORDER} {EVERY} (ARRAY[{Y}, {Y}]);{T} {ORDER} {EVERY} ({U});" +
		"{M} {ORDER} {EVERY} (ARRAY[{M}, {M}]);{B} {ORDER} {EVERY} (ARRAY[{B}, {B}]);{Y} {ORDER} {EVERY} ('{1,7}');" +
		"{C} {ORDER} {EVERY} ('{}');{C} {ORDER} {EVERY} (NULL);{L} = {L};{U} <> {U};ARRAY[{E}] = ARRAY[{E}];" +
		"ext.uuid_generate_v5(ext.uuid_ns_url(), {T})::text;ext.uuid_generate_v3(ext.uuid_ns_x500(), {T})::text"},
	"QA": {"", "SELECT {AX} FROM t ORDER BY id;SELECT {AX} FROM t ORDER BY id;SELECT id, {SET}, {SET} FROM t ORDER BY 1, 2, 3;" +
		"SELECT {SET} AS k, {SET} AS j, count(*) FROM t GROUP BY k, j ORDER BY 1, 2;{QS}"},
	"PIECE": {`a;B;e;é;中;1;20;Ab;.;.;-;-;-; ; ;+;_;,;'';&;:;(;);\;’;€;/;@;~;<`, ""},
	"QS":    {"", "SELECT to_tsvector('simple', '{PIECE}{PIECE}{PIECE}{PIECE}{PIECE}{PIECE}{PIECE}{PIECE}')::text"},

	"OP":    {"=;<>;<;>=;IS DISTINCT FROM", ""},
	"FIELD": {"century;decade;year;quarter;month;week;day;dow;isodow;doy;isoyear;hour;minute;second;milliseconds;microseconds;epoch", ""},
	"UNIT":  {"century;decade;year;quarter;month;week;day;hour;minute;second;milliseconds", ""},
	"ZONE":  {"'UTC';'Europe/Berlin';'Asia/Kolkata';'America/New_York'", ""},
	"LIKE":  {`'A%';'%n';'_n_';'a\%b';'%';'a!%%' ESCAPE '!';'%É%'`, ""},
	"RE":    {`'^a';'n+$';'\d{2}';'[xy],';'(a|é).';'';'A|An';'(.*)(n?),?(.)'`, ""},
	"PICTURE": {`YYYY-MM-DD;HH24:MI:SS.US;Mon DD, YY;FMMonth FMDD;Day DY;IYYY-IW-ID;"Q"Q WW DDD D;HH12:MI am MS;yyyymmdd;MONTH;` +
		`YYYY-MM-DD"T"HH24`, ""},
	"SHARE": {"0;0.25;0.5;0.9;1", ""},
	"FRAME": {"1 PRECEDING;CURRENT ROW;BETWEEN 7 PRECEDING AND 1 FOLLOWING;BETWEEN 1 FOLLOWING AND UNBOUNDED FOLLOWING;" +
		"BETWEEN UNBOUNDED PRECEDING AND 2 PRECEDING;BETWEEN 2 FOLLOWING AND 1 FOLLOWING", ""},
	"DIR": {"ASC;DESC;NULLS FIRST;DESC NULLS LAST", ""},
	"TM":  {"ts::time;time '00:00';time '23:59:59.5'", "({TM} + {V});({V} + {TM});({TM} - {V});make_time({K}, 7, 1.5)"},
	"BY":  {`convert_to(x, 'UTF8');'\x00ff'::bytea;repeat('abc', 19 * id)::bytea`, "sha256({BY});sha512({BY});decode(md5({T}), 'hex')"},
	"BR":  {"'[]';'[)';'(]';'()'", ""},
	"RI":  {"", "int4range({K}, {K}, {BR});int4range(NULL, {K});int4range({K}, NULL, {BR});int4range(0, i)"},
	"RS":  {"", "tsrange({S}, {S}, {BR});tsrange(NULL, {S}, {BR});tsrange(ts, NULL, {BR});tsrange(ts, ts, {BR})"},
	"MN":  {"", "{M};{M};NULL::date"},
	"EX": {"", "initcap({T});quote_literal({T});format('%s|%L|%%|%1$s', {A}, {A});to_hex({I});overlay({T} placing {T} from {K} for {K});" +
		"make_interval({K}, {K}, days => {K}, secs => {Y});justify_hours({V});justify_days({V} * 17);justify_interval({V} * {K});" +
		"date_trunc('{UNIT}', {V});to_char({V}, 'DD FMHH24:MI:SS.MS HH am');to_char({TM}, 'HH12:MI PM');{TM};{TM} - {TM};{D} + {TM};" +
		"({MN}, {MN}) OVERLAPS ({MN}, {MN});({M}, {V}) OVERLAPS ({M}, {M});greatest({V}, {V});least({V}, NULL);{Z} AT TIME ZONE 'CET';" +
		"encode({BY}, 'base64');encode({BY}, 'hex');length({BY});md5({BY});{BY};div({X}, {X});num_nulls({A}, {A});num_nonnulls({A}, NULL);" +
		"{L} || {L};{L} || {I};{I} || {L};array_append({U}, {T});array_prepend({T}, {U});array_cat({U}, NULL);array_position({L}, {I});" +
		"array_position({U}, {T});array_lower({L}, {K});({U})::text;({L})::text;({L})::text[];({U})::int[];array_to_string({U}, {T}, {T});" +
		"{T} LIKE ANY ({U});{T} NOT ILIKE ALL ({U});{T} ~~ ANY ('{A%,_,NULL}');{T} !~ ALL ({U});{T} SIMILAR TO '(A|x)[m-z,.]+%';" +
		"{T} NOT SIMILAR TO {T};{T} SIMILAR TO 'a#%_' ESCAPE '#';regexp_like({T}, {RE}, 'i');regexp_substr({T}, {RE});" +
		"jsonb_set({JB}, {PATH}, {DOC});jsonb_set({JB}, {PATH}, {JB}, false);{JB} #- {PATH};jsonb_exists({JB}, {T});" +
		"({RI})::text;{RI} @> {RI};{RI} && {RI};id <@ {RI};lower({RI});upper({RS});isempty({RS});upper_inf({RS});lower_inf({RI});" +
		"({RS})::text;{RS} && {RS};{RS} <@ {RS};{RS} @> {S};daterange({D}, {D}, {BR})::text;daterange(d, NULL) @> {D};" +
		"tstzrange({M}, NULL) @> {Z}"},
	"QE": {"", "SELECT {EX} FROM t ORDER BY id;SELECT {EX} FROM t ORDER BY id;SELECT {EX} FROM t WHERE id = 1;" +
		"SELECT {EX} FROM t WHERE id = 5;SELECT {EX} FROM t WHERE id = 2;SELECT {EX} FROM t WHERE id = 4;{QF}"},
	"QF": {"", "SELECT bit_or({I}), bit_and({I}) FILTER (WHERE {B}), bit_xor({I}) FROM t;SELECT count(DISTINCT ({A}, {A})) FROM t;" +
		"SELECT nth_value({E}, 2) OVER (ORDER BY id ROWS {FRAME}) FROM t ORDER BY id;" +
		"SELECT id, g.* FROM t, generate_series(1, {K}) WITH ORDINALITY g ORDER BY 1, 2;" +
		"SELECT id, k::text, z FROM t, regexp_matches({T}, {RE}, 'g') WITH ORDINALITY g (k, z) ORDER BY 1, 3;" +
		"SELECT regexp_matches({T}, {RE}) FROM t WHERE id = 5;SELECT count(k) FROM t, string_to_table({T}, {T}) k;" +
		"SELECT id, r.* FROM t, jsonb_to_record({JB}) r (a jsonb, b text) ORDER BY id;" +
		"SELECT id, r.* FROM t, json_to_recordset(json_build_array(json_build_object('a', {I}), {J})) r (a bigint, b json) ORDER BY 1, 2;" +
		"SELECT to_jsonb(u), row_to_json(u.*) FROM t, (SELECT {A} AS k, {A} AS l FROM t WHERE id = 1) u WHERE id = 2"},
	"Q": {"", "{QE};{QE};{QE};SELECT {A} FROM t ORDER BY id;SELECT {A}, {A} FROM T ORDER BY ID;SELECT {A} FROM t ORDER BY id;" +
		"SELECT id FROM t WHERE {B} ORDER BY 1;{QJ};{QJ};{QJ};{QJ};{QJ};{QJ};{QA};{QA};{QA};{QN};{QN};" +
		"SELECT {G} FROM t;SELECT {G}, {G} FROM t WHERE {B};SELECT {C} AS k, {G} FROM t GROUP BY k ORDER BY k {DIR};" +
		"SELECT {C}, {G} FROM t GROUP BY 1 ORDER BY 1;SELECT id, {C} AS k FROM t ORDER BY k {DIR}, id LIMIT 3;" +
		"SELECT DISTINCT {C} FROM t ORDER BY 1;SELECT DISTINCT ON (k) {C} AS k, id FROM t ORDER BY k, id DESC;" +
		"SELECT {W} OVER (PARTITION BY {B} ORDER BY {C} {DIR}, id) FROM t ORDER BY id;SELECT sum({X}) OVER (ORDER BY i) FROM t ORDER BY id;" +
		"SELECT {W} OVER (ORDER BY {C} {DIR}, id ROWS {FRAME}) FROM t ORDER BY id;" +
		"SELECT sum(id) OVER (ORDER BY {Y} {DIR} RANGE {FRAME}) FROM t ORDER BY id;" +
		"SELECT sum(id) OVER (ORDER BY {M} {DIR} RANGE BETWEEN '1 hour' PRECEDING AND '9000 hours' FOLLOWING) FROM t ORDER BY id;" +
		"SELECT {R} FROM t ORDER BY id;SELECT {R}, {R} FROM t ORDER BY id;SELECT id, unnest({L}) + 1 FROM t ORDER BY 1, 2;" +
		"SELECT unnest({U}) AS k, count(*) FROM t GROUP BY k ORDER BY k;" +
		"SELECT {C} AS k FROM t ORDER BY k {DIR} FETCH FIRST 2 ROWS WITH TIES;" +
		"SELECT {Y} FROM t UNION SELECT {Y} FROM t ORDER BY 1;SELECT {T} FROM t EXCEPT SELECT {T} FROM t ORDER BY 1;" +
		"SELECT k, k::text, k / 3 FROM (SELECT id, {X} AS k FROM t) u ORDER BY id;" +
		"SELECT t.id, u.j FROM t LEFT JOIN (SELECT id AS j, {Y} AS k FROM t) u ON k = {Y} ORDER BY 1, 2;" +
		"SELECT t.id, u.j FROM t JOIN (SELECT id AS j, {M} AS k FROM t) u ON k = {M} ORDER BY 1, 2;" +
		"SELECT id, {Y} IN (SELECT {Y} FROM t) FROM t ORDER BY id;SELECT id FROM t WHERE {I} > ALL (SELECT {X} FROM t WHERE {B}) ORDER BY id;" +
		"SELECT (SELECT {G} FROM t WHERE t.i = u.k) FROM (SELECT id AS j, i AS k FROM t) u ORDER BY j"},
}

var symbol = regexp.MustCompile(`\{[A-Z]+\}`)

// generate expands a symbol. Below depth 0 it takes only alternatives that end the recursion.
func generate(r *rand.Rand, name string, depth int) string {
	rules, ok := grammar[name]
	if !ok {
		panic(fmt.Sprintf("the grammar has no %s", name))
	}
	list := rules[1]
	if rules[0] != "" {
		depth--
		if list == "" || depth < 0 || r.IntN(4) == 0 {
			list = rules[0]
		}
	}
	alternatives := strings.Split(list, ";")
	return symbol.ReplaceAllStringFunc(alternatives[r.IntN(len(alternatives))], func(s string) string {
		return generate(r, s[1:len(s)-1], depth)
	})
}
