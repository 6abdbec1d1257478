package web

import "context"

func (f *fakeCluster) Quorum() *Quorum {
	return &Quorum{Voters: 1, Running: 1, Seats: []Seat{{NodeID: "n-a", Raft: "a:6124", Votes: true, Running: true}}}
}

func (f *fakeCluster) RemoveMember(_ context.Context, ref string) error {
	f.tell("remove member %s", ref)
	return f.fails
}

func (f *fakeCluster) LeaveCluster(context.Context) error {
	f.tell("leave")
	return f.fails
}

func (f *fakeCluster) ReleaseBackups(context.Context, int64) error { return f.fails }

func (f *fakeCluster) Backup(context.Context, bool) ([]byte, error) {
	return []byte(`{"weir-backup":1,"cluster":"c","term":2,"taken":3,"metadata":"AQ==","sha256":"00"}`), f.fails
}
