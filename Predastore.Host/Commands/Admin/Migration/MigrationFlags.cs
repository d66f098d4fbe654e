using System.CommandLine;
using Predastore.Http.Admin;

namespace Predastore.Host.Commands.Admin.Migration;

/// <summary>The flags that name moves.</summary>
internal sealed class MigrationFlags(bool needsRemote = true)
{
    public Option<string> Remote { get; } = new("--remote")
    {
        Description = needsRemote ? "The other store." : "Only the moves from this store.",
        HelpName = "NAME",
        Required = needsRemote,
    };

    public Option<string[]> Buckets { get; } = new("--bucket")
    {
        Description = "Only these buckets. The default is all.",
        HelpName = "NAME",
        AllowMultipleArgumentsPerToken = true,
        Arity = ArgumentArity.OneOrMore,
    };

    public static Option<bool> Switch(string name, string description) => new(name) { Description = description };

    /// <summary>It is 0 for "none", and null if it is not given.</summary>
    public static Option<long?> Limit(bool required, string what = "the move reads") => new("--bytes-per-second")
    {
        Description = $"The most that {what}, for all buckets of the remote together: a size such as 100MB, or none.",
        HelpName = "SIZE",
        Required = required,
        CustomParser = given =>
        {
            string text = given.Tokens[0].Value;
            if ((text == "none" ? 0 : ByteSizes.Parse(text)) is { } bytes and <= long.MaxValue)
                return (long)bytes;
            given.AddError($"--bytes-per-second must be a size such as 100MB, or none, and not '{text}'");
            return null;
        },
    };
}
