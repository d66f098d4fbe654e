using System.CommandLine;
using Predastore.Host.Restores;

namespace Predastore.Host.Commands;

/// <summary>The flag that gives a command the recovery passphrase.</summary>
internal sealed class PassphraseOption : Option<string?>
{
    public PassphraseOption(string description = "A file with the recovery passphrase, instead of the master key.")
        : base("--passphrase-file")
        => (HelpName, Description) = ("FILE", description);

    /// <summary>Null without the flag.</summary>
    public RecoveryPassphrase? Read(ParseResult result)
        => result.GetValue(this) is { } file ? RecoveryPassphrase.Read(file) : null;
}
