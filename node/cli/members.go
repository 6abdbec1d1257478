package cli

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/web"
)

func init() { addClusterCommands(membersCommand, keysCommand) }

func membersCommand() *cobra.Command {
	c := &cobra.Command{Use: "members", Short: "List the nodes of the cluster, and how many failures it survives", Args: noSubcommand}
	clusterCommand(c, groupCluster, func(s *session, _ []string) error {
		all, err := s.MemberList(s.ctx)
		if err != nil {
			return err
		}
		return s.print(all, func() string { return memberTable(all, s.width) + quorumText(all.Quorum) })
	})
	c.AddCommand(leaveCommand(), removeMemberCommand())
	return c
}

func leaveCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "leave MEMBER", Short: "Make a running node leave the cluster for good, and shut down", Args: takes(1, 1),
		Long: "Make a running node leave the cluster for good. It gives up its vote, moves its jobs and exits. A node that is\n" +
			"merely stopped keeps its vote. If the node is started again, for example by systemd, it joins again.\n\n" +
			"The command is refused if the other nodes have too few slots for its jobs.",
	}
	force := c.Flags().Bool("force", false, "leave even if jobs must then wait for slots")
	return clusterCommand(c, "", func(s *session, args []string) error {
		if !*force {
			if err := s.checkRoom(args[0]); err != nil {
				return err
			}
		}
		if err := s.LeaveCluster(s.ctx, args[0]); err != nil {
			return err
		}
		return s.print(map[string]string{"left": args[0]}, func() string { return args[0] + " has left the cluster and is shutting down\n" })
	})
}

func removeMemberCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "remove NODE", Short: "Remove a jobmanager that is not running and will not come back", Args: takes(1, 1),
		Long: "Remove a jobmanager that is not running and will not come back. NODE is the ID that node members shows for a\n" +
			"missing node, or its last member name. To replace it, just start the new node: that takes over its vote.",
	}
	return clusterCommand(c, "", func(s *session, args []string) error {
		if err := s.RemoveMember(s.ctx, args[0]); err != nil {
			return err
		}
		return s.print(map[string]string{"removed": args[0]}, func() string { return "removed " + args[0] + "\n" })
	})
}

func memberTable(all web.MemberList, width int) string {
	var seats []web.Seat
	if all.Quorum != nil {
		seats = all.Quorum.Seats
	}
	vote := map[string]string{}
	for _, s := range seats {
		vote[s.NodeID] = map[bool]string{true: "voter", false: "standby"}[s.Votes]
	}
	t := newTable("Member", "Roles", "State", "Leads", "Vote", "Slots", "HTTP", "Gossip", "Version", "Started")
	jobs := map[string]bool{}
	for _, m := range all.Members {
		leads := ""
		if m.Leader {
			leads = "leader"
		}
		t.AppendRow(table.Row{m.Name, m.Roles, m.State, leads, vote[m.NodeID], m.Slots, m.HTTP, m.Gossip, m.Version, moment(m.Started)})
		if m.State == "alive" {
			jobs[m.Jobs] = true
		}
	}
	for _, s := range seats {
		if !slices.ContainsFunc(all.Members, func(m web.Member) bool { return m.NodeID == s.NodeID }) {
			t.AppendRow(table.Row{s.NodeID, "jobmanager", "missing", "", vote[s.NodeID], "", "", "", "", ""})
		}
	}
	text := t.fit(width, "Version", "Gossip", "Started", "Roles", "HTTP")
	if len(jobs) > 1 {
		text += "warning: the members' binaries contain different jobs; node members --json shows the digest of each\n"
	}
	return text
}

func quorumText(q *web.Quorum) string {
	if q == nil {
		return ""
	}
	text := fmt.Sprintf("voters running: %d of %d; ", q.Running, q.Voters)
	switch {
	case q.Survives < 0:
		return text + "the majority is lost: start the missing nodes, or see node recover --help\n"
	case q.Survives == 0:
		return text + "the cluster does not survive the failure of a voter\n"
	}
	return text + fmt.Sprintf("the cluster survives the failure of %d\n", q.Survives)
}

func keysCommand() *cobra.Command {
	c := clusterCommand(&cobra.Command{
		Use: "keys", Short: "List and rotate the gossip encryption keys", Args: noSubcommand,
		Long: "List and rotate the gossip encryption keys. To rotate: install the new key, use it, then remove the old one.",
	}, groupCluster, listKeys)
	c.AddCommand(
		clusterCommand(&cobra.Command{Use: "list", Short: "List the digests of the keys; the keys themselves " +
			"are never printed", Args: noArgs}, "", listKeys),
		keyCommand(web.InstallKey, "install FILE", "Install a new key on all members; FILE may be - for standard input"),
		keyCommand(web.UseKey, "use DIGEST", "Make all members encrypt with an installed key, given by its digest or key file"),
		keyCommand(web.RemoveKey, "remove DIGEST", "Remove a key from all members, given by its digest or key file"),
	)
	return c
}

func listKeys(s *session, _ []string) error {
	all, err := s.Keys(s.ctx)
	if err != nil {
		return err
	}
	return s.keys(all)
}

// noSubcommand refuses arguments of a command that has others below it.
func noSubcommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, sub := range c.Commands() {
		names = append(names, sub.Name())
	}
	return fmt.Errorf("unknown command %q%s", args[0], nearest.Hint(args[0], names, ""))
}

// keyCommand is one step of a rotation. A key itself is never an argument: arguments are seen by everybody on the machine.
func keyCommand(op web.KeyOperation, use, short string) *cobra.Command {
	c := &cobra.Command{Use: use, Short: short, Args: takes(1, 1)}
	if op != web.InstallKey {
		c.ValidArgsFunction = completing(func(s *session) ([]string, error) {
			all, err := s.Keys(s.ctx)
			var digests []string
			for _, k := range all.Keys {
				digests = append(digests, k.Digest)
			}
			return digests, err
		})
	}
	return clusterCommand(c, "", func(s *session, args []string) error {
		key, err := keyOf(op, args[0])
		if err != nil {
			return usageError{err}
		}
		all, err := s.ChangeKey(s.ctx, web.KeyChange{Operation: op, Key: key})
		if err != nil {
			return err
		}
		if err := s.keys(all); err != nil {
			return err
		}
		if len(all.Errors) > 0 {
			return fmt.Errorf("%d of %d members did not %s the key: see the warnings above, then retry", len(all.Errors), all.Members, op)
		}
		return nil
	})
}

// keyOf is the digest that arg is, or the key in the file that it names.
func keyOf(op web.KeyOperation, arg string) (string, error) {
	if op != web.InstallKey && isDigest(arg) {
		return arg, nil
	}
	text, err := readSecret(arg)
	if err != nil {
		if op == web.InstallKey {
			return "", fmt.Errorf("cannot read the key file: %w", err)
		}
		return "", fmt.Errorf("the argument is neither a digest from node keys list nor a readable file: %w", err)
	}
	text, _, _ = strings.Cut(text, "\n")
	text = strings.TrimSpace(text)
	if b, err := base64.StdEncoding.DecodeString(text); err != nil || len(b) != 16 && len(b) != 24 && len(b) != 32 {
		return "", errors.New("the file must hold a key of 16, 24 or 32 bytes in base64; create one with openssl rand -base64 32")
	}
	return text, nil
}

// isDigest reports whether s is hex digits as node keys list prints them.
func isDigest(s string) bool {
	return len(s) >= 8 && strings.Trim(s, "0123456789abcdefABCDEF") == ""
}

func (s *session) keys(all web.Keyring) error {
	for _, name := range slices.Sorted(maps.Keys(all.Errors)) {
		fmt.Fprintf(s.errOut, "warning: %s: %s\n", name, all.Errors[name])
	}
	return s.print(all, func() string {
		if !all.Encrypted {
			return "gossip is not encrypted: start the nodes with weir.gossip.keys.file\n"
		}
		t := newTable("Digest", "Installed", "In use")
		for _, k := range all.Keys {
			t.AppendRow(table.Row{k.Digest, fmt.Sprintf("%d of %d", k.Members, all.Members), fmt.Sprintf("%d of %d", k.Primary, all.Members)})
		}
		return t.fit(s.width)
	})
}
