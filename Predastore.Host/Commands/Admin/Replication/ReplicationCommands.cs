using System.CommandLine;
using Predastore.Host.Terminal;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Replication;

namespace Predastore.Host.Commands.Admin.Replication;

/// <summary><c>s3d admin replication</c>: monitors and controls bucket replication.</summary>
internal static class ReplicationCommands
{
    /// <summary>A node applies a change bucket by bucket, and a site may have thousands.</summary>
    public static readonly TimeSpan ChangeTimeout = TimeSpan.FromMinutes(10);

    public static Command Create(CommandContext context)
    {
        return new Command("replication", "Monitor, verify and control bucket replication.")
        {
            context.Verb(ReplicationActions.Status, (_, report) => ReplicationLines.Status(context.Out, report)),
            VerifyCommand.Create(context),
            context.Verb(ReplicationActions.Findings, (_, list) => ReplicationLines.Findings(context.Out, list)),
            Change(ReplicationActions.Pause, ReplicationLines.Status),
            Change(ReplicationActions.Resume, ReplicationLines.Status),
            Change(ReplicationActions.Resend, ReplicationLines.Status),
            Change(ReplicationActions.Remove, ReplicationLines.Removed),
            context.Verb(ReplicationActions.Share, (_, share) => context.Out.WriteLine(
                $"{share.Bucket} may {(share.Revoke ? "no longer" : "now")} replicate to {share.Remote}/{share.Target} "
                + "together with other source buckets.")),
        };

        Command Change<TAnswer>(AdminContract<ReplicationChoice, TAnswer> action, Action<TextWriter, TAnswer> show)
            => context.Verb(action, (_, answer) => show(context.Out, answer), verb => verb with { Timeout = ChangeTimeout });
    }
}
