module github.com/weirstream/weir/tools/testservers/pgclients/libpq

go 1.26

require github.com/lib/pq v1.12.3
