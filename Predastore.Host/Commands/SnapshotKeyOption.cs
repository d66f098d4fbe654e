using System.CommandLine;
using Predastore.Host.Restores;
using Predastore.Shards.Crypto;

namespace Predastore.Host.Commands;

/// <summary>The key files of a command that restores objects into a running cluster.</summary>
internal sealed class SnapshotKeyOption : Option<string[]>
{
    public SnapshotKeyOption()
        : base("--encryption-key-file")
    {
        HelpName = "FILE";
        Description = "For a snapshot from before a rotation of the master key: a file with the old key and the current one, as "
            + "the rotation saved it. Repeat it for several files. The keys are not sent.";
    }

    /// <summary>Null without the option. The caller disposes them.</summary>
    public MasterKeys? Load(ParseResult result) => result.GetValue(this) is [_, ..] files ? SavedKeyFiles.Load(files) : null;
}
