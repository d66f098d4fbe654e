using System.CommandLine;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>--wait</c> and its <c>--timeout</c>, for a command whose work continues if nobody waits for it.</summary>
internal sealed class WaitOptions
{
    private readonly Option<bool> _wait;
    private readonly Option<uint?> _timeout = new("--timeout")
    {
        Description = "With --wait: fail after this time.",
        HelpName = "SECONDS",
        CustomParser = result => DurationOption.Seconds<uint>(result),
    };

    /// <param name="description">The help of <c>--wait</c>.</param>
    public WaitOptions(string description)
    {
        _wait = CommonOptions.Switch("--wait", description);

        // The parser checks it, so the mistake is reported before anything is read or sent.
        _timeout.Validators.Add(result =>
        {
            if (!result.GetValue(_wait))
                result.AddError("--timeout requires --wait");
        });
    }

    public Option[] All => [_wait, _timeout];

    /// <summary>The time is null for no limit.</summary>
    public (bool Waits, uint? Seconds) Read(ParseResult result) => (result.GetValue(_wait), result.GetValue(_timeout));
}
