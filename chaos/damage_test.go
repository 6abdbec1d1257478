package chaos

import "testing"

func TestOnlyTheDamagedFileExcusesAFailure(t *testing.T) {
	var d roundDamage
	d.add(mention("program", "/store/programs/0123456789abcdef/1"))
	d.add(mention("manifest", "/store/job/chk-7/manifest.json"))
	for message, want := range map[string]bool{
		"executable 0123456789ab: piece 2 of 9": true, "job/chk-7/manifest.json: damaged": true,
		"subtask 1 has panicked": false, "job/chk-6/manifest.json: damaged": false,
	} {
		if d.named(message) != want {
			t.Errorf("%q: want %v", message, want)
		}
	}
}
