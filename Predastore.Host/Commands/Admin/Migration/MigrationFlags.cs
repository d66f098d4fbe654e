using System.CommandLine;
using Predastore.Http.Admin;

namespace Predastore.Host.Commands.Admin.Migration;

/// <summary>The options that select migrations.</summary>
internal sealed class MigrationFlags(bool needsRemote = true)
{
    public Option<string> Remote { get; } = new("--remote")
    {
        Description = needsRemote ? "The source, as registered with 'remote set'." : "Only the migrations from this source.",
        HelpName = "NAME",
        Required = needsRemote,
    };

    public Option<string[]> Buckets { get; } = new("--bucket")
    {
        Description = "Only these buckets. Default: all.",
        HelpName = "NAME",
        AllowMultipleArgumentsPerToken = true,
        Arity = ArgumentArity.OneOrMore,
    };

    /// <summary>The value is 0 for "none", and null if the option is missing.</summary>
    public static Option<long?> Limit(bool required, string what = "the migration") => new("--bytes-per-second")
    {
        Description = $"The bandwidth limit of {what}, for all buckets of the remote together: a size such as 100MB, or none.",
        HelpName = "SIZE",
        Required = required,
        CustomParser = given =>
        {
            string text = given.Tokens[0].Value;
            if ((text == "none" ? 0 : ByteSizes.Parse(SizeOption.SizeOfRate(text))) is { } bytes and <= long.MaxValue)
                return (long)bytes;
            given.AddError($"--bytes-per-second must be a size such as 100MB, or none, not '{text}'");
            return null;
        },
    };
}
