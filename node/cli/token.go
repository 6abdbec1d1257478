package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/web/client"
)

// accessEnv is the variable of the setting weir.access.file.
const accessEnv = "WEIR_ACCESS_FILE"

func tokenCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "token", Short: "Create, list or revoke the named tokens in an access file", Args: noArgs,
		Long: "The access file stores only the hash of each token. Nodes reread it within a second of a change.\n" +
			"If nodes have their own copies, copy the file to each of them.",
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	var groups []string
	var days int
	create := accessCommand("new USER", "Print a new token for USER", 1, func(c *cobra.Command, file string, args []string) error {
		t := security.Token{Name: args[0], Groups: groups}
		if days < 0 {
			return usageError{errors.New("--days must not be negative")}
		} else if days > 0 {
			t.Expires = time.Now().UTC().Truncate(time.Second).AddDate(0, 0, days)
		}
		token, err := security.AddToken(file, t)
		if err == nil {
			_, err = fmt.Fprintln(c.OutOrStdout(), token)
		}
		return err
	})
	create.Flags().StringSliceVar(&groups, "group", nil, "groups of the user")
	create.Flags().IntVar(&days, "days", 0, "days until the token expires (default never)")
	c.AddCommand(create, accessCommand("list", "List the tokens", 0, listTokens),
		accessCommand("revoke USER|ID", "Remove one token, or all tokens of a user", 1, revokeTokens))
	return c
}

// accessCommand is a command that works on an access file.
func accessCommand(use, short string, arguments int, do func(c *cobra.Command, file string, args []string) error) *cobra.Command {
	var file string
	c := &cobra.Command{Use: use, Short: short, RunE: func(c *cobra.Command, args []string) error {
		if err := takes(arguments, arguments)(c, args); err != nil {
			return usageError{err}
		}
		if file == "" {
			file = os.Getenv(accessEnv)
		}
		if file == "" {
			return usageError{errors.New("name the access file with --access-file FILE, or set " + accessEnv)}
		}
		return do(c, file, args)
	}}
	c.Flags().StringVar(&file, "access-file", "", "the access file (default $"+accessEnv+")")
	return c
}

func listTokens(c *cobra.Command, file string, _ []string) error {
	config, err := security.ReadConfig(file)
	if err != nil {
		return err
	}
	t := newTable("ID", "User", "Groups", "Expires")
	for _, token := range config.Tokens {
		expires := "never"
		if !token.Expires.IsZero() {
			expires = token.Expires.UTC().Format(time.RFC3339)
		}
		t.AppendRow(table.Row{token.ID(), token.Name, strings.Join(token.Groups, ", "), expires})
	}
	width, _ := terminalSize(c.OutOrStdout())
	_, err = fmt.Fprint(c.OutOrStdout(), t.fit(width, "Groups"))
	return err
}

func revokeTokens(c *cobra.Command, file string, args []string) error {
	n, err := security.RevokeTokens(file, args[0])
	if err == nil {
		_, err = fmt.Fprintf(c.OutOrStdout(), "Tokens removed from %s: %d\n", file, n)
	}
	return err
}

// hostPrincipal is the value of --kerberos without one.
const hostPrincipal = "HTTP/_HOST"

// useKerberos makes the client send tickets, if --kerberos is given.
func (f *connectFlags) useKerberos(cfg *client.Config) error {
	switch {
	case f.kerberos == "":
		return nil
	case f.tokenFile != "":
		return usageError{errors.New("use either --kerberos or --token-file, not both")}
	case security.Providers.KerberosClient == nil:
		return usageError{errors.New("--kerberos: this binary was built without Kerberos")}
	}
	principal := f.kerberos
	if principal == hostPrincipal {
		principal = ""
	}
	sign, err := security.Providers.KerberosClient(principal)
	cfg.Token, cfg.Signer = "", &client.Signer{Sign: sign}
	return err
}
