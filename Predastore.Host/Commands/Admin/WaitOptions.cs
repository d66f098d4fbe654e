using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;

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

    /// <param name="context">The terminal.</param>
    /// <param name="name">The verb.</param>
    /// <param name="action">Starts the work.</param>
    /// <param name="run">Gets whether to wait, and for how many seconds; null for no limit.</param>
    public Command Command<TRequest, TAnswer>(
        CommandContext context, string name, AdminContract<TRequest, TAnswer> action,
        Func<bool, uint?, AdminDialog.Work<TRequest>> run)
        => AdminDialog.Command(context, name, action, [_wait, _timeout], flags => flags.GetValue(_wait)
            ? run(true, flags.GetValue(_timeout))
            : flags.GetValue(_timeout) is null ? run(false, null)
            : throw new StartupException("--timeout requires --wait", ExitCode.Usage));
}
