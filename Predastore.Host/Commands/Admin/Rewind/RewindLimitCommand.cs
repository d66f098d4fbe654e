using System.CommandLine;
using Predastore.Host.Client;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Rewind;

namespace Predastore.Host.Commands.Admin.Rewind;

/// <summary><c>s3d admin rewind limit</c>. It asks first, because a wrong unit would erase the history.</summary>
internal static class RewindLimitCommand
{
    public static Command Create(CommandContext context)
    {
        Option<bool> off = CommonOptions.Switch("--off", "Remove the limit."), yes = CommonOptions.Yes();
        return RewindRun.Command(context, RewindActions.Limit, [off, yes], async (run, request, flags) =>
        {
            long limit = request.Bytes ?? 0;
            if (flags.GetValue(off) == limit > 0)
                throw new StartupException("give either --bytes or --off", ExitCode.Usage);
            RewindStatus before = await run.AskAsync(RewindActions.Status, new());
            if (limit > 0 && limit < (before.LimitBytes ?? long.MaxValue))
            {
                string risk = $"The history has {StatusTable.Bytes(before.Bytes)}. Unlocked history above "
                    + $"{StatusTable.Bytes(limit)} is permanently erased, so a larger deletion cannot be undone completely.";
                await run.ConfirmAsync([risk], flags.GetValue(yes));
            }

            RewindStatus after = await run.AskAsync(RewindActions.Limit, new(limit));
            run.Print(RewindActions.Limit, await run.AllPagesAsync(after, new()), RewindLines.Status);
        });
    }
}
