using System.CommandLine;
using Predastore.Host.Config;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>--wait</c> and its <c>--timeout</c>, for a command whose work continues if nobody waits for it.</summary>
/// <param name="description">The help of <c>--wait</c>.</param>
internal sealed class WaitOptions(string description)
{
    private readonly Option<bool> _wait = CommonOptions.Switch("--wait", description);
    private readonly Option<uint?> _timeout = new("--timeout")
    {
        Description = "With --wait: fail after this time.",
        HelpName = "SECONDS",
        CustomParser = result => DurationOption.Seconds<uint>(result),
    };

    public Option[] All => [_wait, _timeout];

    /// <summary>The time is null for no limit.</summary>
    public (bool Waits, uint? Seconds) Read(ParseResult result) => (result.GetValue(_wait), result.GetValue(_timeout)) switch
    {
        (false, not null) => throw new StartupException("--timeout requires --wait", ExitCode.Usage),
        var given => given,
    };
}
