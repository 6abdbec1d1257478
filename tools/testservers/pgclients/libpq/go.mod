module github.com/weirstream/weir/tools/testservers/pgclients/libpq

go 1.27.3

require github.com/lib/pq v1.12.3
