using System.CommandLine;
using Predastore.Host.Client;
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
            Verb(context, ReplicationActions.Status, ReplicationLines.Status),
            VerifyCommand.Create(context),
            Findings(context),
            Verb(context, ReplicationActions.Pause, ReplicationLines.Status),
            Verb(context, ReplicationActions.Resume, ReplicationLines.Status),
            Verb(context, ReplicationActions.Resend, ReplicationLines.Status),
            Verb(context, ReplicationActions.Remove, ReplicationLines.Removed),
            Share(context),
        };
    }

    public static Option<string> Bucket() => new("--bucket") { Description = "Only this bucket.", HelpName = "NAME" };

    public static Option<string> Remote() => new("--remote") { Description = "Only this remote.", HelpName = "NAME" };

    private static Command Verb<TAnswer>(
        CommandContext context, AdminContract<ReplicationChoice, TAnswer> action, Action<TextWriter, TAnswer> show)
    {
        Option<string> bucket = Bucket(), remote = Remote();
        return new AdminVerb<ReplicationChoice, TAnswer>(action)
        {
            Options = [bucket, remote],
            Read = flags => new ReplicationChoice(flags.GetValue(bucket), flags.GetValue(remote)),
            Timeout = action.Changes ? ChangeTimeout : AdminClient.ActionTimeout,
            Show = (_, answer) => show(context.Out, answer),
        }.Create(context);
    }

    private static Command Share(CommandContext context)
    {
        Option<string> bucket = Required("--bucket", "The source bucket."), remote = Required("--remote", "The remote.");
        Option<string> target = Required("--target", "The target bucket on the remote.");
        Option<bool> revoke = new("--revoke") { Description = "Withdraw the permission to share the target." };
        return new AdminVerb<ReplicationShare, ReplicationShare>(ReplicationActions.Share)
        {
            Options = [bucket, remote, target, revoke],
            Read = flags => new ReplicationShare(
                flags.GetRequiredValue(bucket), flags.GetRequiredValue(remote), flags.GetRequiredValue(target),
                flags.GetValue(revoke)),
            Show = (_, share) => context.Out.WriteLine(
                $"{share.Bucket} may {(share.Revoke ? "no longer" : "now")} replicate to {share.Remote}/{share.Target} "
                + "together with other source buckets."),
        }.Create(context);

        static Option<string> Required(string name, string text)
            => new(name) { Description = text, HelpName = "NAME", Required = true };
    }

    private static Command Findings(CommandContext context)
    {
        Option<string> bucket = Bucket(), remote = Remote();
        return new AdminVerb<FindingsRequest, FindingList>(ReplicationActions.Findings)
        {
            Options = [bucket, remote],
            Read = flags => new FindingsRequest(flags.GetValue(bucket), flags.GetValue(remote)),
            InSteps = async (ask, first, _) =>
            {
                FindingList page = await ask(first);
                List<ReplicationFinding> all = [.. page.Findings];
                for (; page.Next is not null; all.AddRange(page.Findings))
                    page = await ask(first with { After = page.Next });
                return page with { Findings = all };
            },
            Show = (_, list) => ReplicationLines.Findings(context.Out, list),
        }.Create(context);
    }
}
