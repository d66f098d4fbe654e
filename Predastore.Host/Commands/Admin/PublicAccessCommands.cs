using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Protocol;

namespace Predastore.Host.Commands.Admin;

/// <summary><c>s3d admin public-access</c>: what anonymous callers can reach, and how to close it.</summary>
internal static class PublicAccessCommands
{
    private static readonly TimeSpan RepairTimeout = TimeSpan.FromMinutes(5);

    private static readonly (string State, string Heading)[] Headings =
    [
        (AccessFinding.Repaired, "Repaired:"),
        (AccessFinding.Repairable, "--apply would repair:"),
        (AccessFinding.Unconfirmed, "Left unchanged, because it may be intended:"),
        (AccessFinding.Failed, "Could not be repaired:"),
    ];

    public static Command Create(CommandContext context)
    {
        Option<bool> dryRun = CommonOptions.Switch("--dry-run", "Change nothing. This is the default.");
        return new("public-access", "Audit and restrict anonymous access.")
        {
            context.Verb(PublicAccessActions.List, (_, report) => Show(context.Out, report)),
            context.Verb(PublicAccessActions.Set, (_, state) => context.Out.WriteLine(state switch
            {
                { Bucket: null, IgnoredBy: null } => "Public ACLs are honoured, unless a bucket or its account ignores them.",
                { Bucket: null } => "All buckets ignore public ACLs. Bucket policies still apply.",
                { IgnoredBy: null } => $"The bucket {state.Bucket} honours public ACLs, including those that were set earlier.",
                _ => $"The bucket {state.Bucket} ignores public ACLs, because of {state.IgnoredBy}.",
            })),
            context.Verb(PublicAccessActions.Repair, (_, report) => Show(context.Out, report), verb => verb with
            {
                Options = [dryRun],
                Adjust = (flags, repair) => repair.Apply && flags.GetValue(dryRun)
                    ? throw new StartupException("give --apply or --dry-run, not both", ExitCode.Usage)
                    : repair,
                Timeout = RepairTimeout,
                Exit = report => report.Findings.All(one => one.State == AccessFinding.Repaired) ? ExitCode.Ok : ExitCode.Failed,
            }),
        };
    }

    private static void Show(TextWriter to, ExposureReport report)
    {
        foreach (BucketExposure bucket in report.Buckets)
        {
            to.WriteLine($"{bucket.Name} (account {bucket.Account}): {bucket.Access}");
            foreach (string reason in bucket.Reasons)
                to.WriteLine($"  {SafeText.Line(reason)}");
        }

        to.WriteLine($"Buckets: {Count(BucketExposure.Public)} public, {Count(BucketExposure.Private)} private, "
            + $"{Count(BucketExposure.Unknown)} unknown.");
        if (report.Buckets.Any(bucket => bucket.Objects is { Complete: false }))
            to.WriteLine("Not all object ACLs were read. To read more, give --bucket and a higher --scan.");
        if (report.StoreIgnoresPublicAcls)
            to.WriteLine("The store ignores public ACLs in all buckets.");

        int Count(string access) => report.Buckets.Count(bucket => bucket.Access == access);
    }

    private static void Show(TextWriter to, AccessRepairReport report)
    {
        if (!report.Applied)
            to.WriteLine("This is a dry run: nothing has changed.");
        foreach ((string state, string heading) in Headings.Where(one => report.Findings.Any(found => found.State == one.State)))
        {
            to.WriteLine(heading);
            foreach (AccessFinding one in report.Findings.Where(one => one.State == state))
                to.WriteLine(SafeText.Line($"  {one.Kind} {one.Name} of {one.Account}: {one.Text} {one.Advice}").TrimEnd());
        }

        if (report.Findings.Count == 0)
            to.WriteLine("Found nothing to repair.");
        if (report.Findings.Any(one => one.Before is not null))
            to.WriteLine("--json shows each policy before and after the repair.");
        to.WriteLine("Version 0.3.0 did not record which buckets 's3d admin import minio' created. List them with --bucket.");
        to.WriteLine("'s3d admin public-access list' shows what is public.");
    }
}
