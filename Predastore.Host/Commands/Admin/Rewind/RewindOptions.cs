using System.CommandLine;
using Predastore.Shards;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary>The flags that the rewind commands share.</summary>
internal static class RewindOptions
{
    public static (Option<string?> Name, Option<string?> Id) Bucket() => (
        Text("--bucket", "BUCKET", "The bucket, which may be deleted."),
        Text("--bucket-id", "ID", "The bucket by its ID from 's3d admin rewind status', if several had the same name."));

    public static Option<string?> Prefix() => Text("--prefix", "PREFIX", "Only the keys that begin with this prefix.");

    public static Option<string?> At(string purpose)
        => Text("--at", "TIME", $"{purpose}: an age like 10m by the server's clock, or {TimeText.Syntax}.");

    /// <summary>It refuses an empty value, so that an unset shell variable does not select everything.</summary>
    public static Option<string?> Text(string name, string value, string description) => new(name)
    {
        Description = description,
        HelpName = value,
        Validators =
        {
            result =>
            {
                if (result.Tokens is [{ Value: "" }])
                    result.AddError($"{name} must not be empty");
            },
        },
    };
}
