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

    public static Command Create(CommandContext context) => new("public-access", "Audit and restrict anonymous access.")
    {
        List(context.Out).Create(context),
        Set(context.Out).Create(context),
        Repair(context.Out).Create(context),
    };

    private static AdminVerb<ExposureRequest, ExposureReport> List(TextWriter to)
    {
        Option<string> bucket = new("--bucket") { Description = "Only this bucket.", HelpName = "BUCKET" };
        Option<long> scan = new("--scan")
        {
            Description = "Read the ACLs of at most this many versions in each bucket.",
            HelpName = "N",
            DefaultValueFactory = _ => ExposureRequest.DefaultScan,
        };
        return new(PublicAccessActions.List)
        {
            Options = [bucket, scan],
            Read = flags => new ExposureRequest(flags.GetValue(bucket), flags.GetValue(scan)),
            InSteps = async (ask, request, _) =>
            {
                ExposureReport page = await ask(request);
                List<BucketExposure> buckets = [.. page.Buckets];
                while (page.Next is not null)
                    buckets.AddRange((page = await ask(request with { After = page.Next })).Buckets);
                return page with { Buckets = buckets };
            },
            Show = (_, report) => Show(to, report),
        };
    }

    private static AdminVerb<PublicAclChange, PublicAclState> Set(TextWriter to)
    {
        Option<string> acls = new("--acls")
        {
            Description = "What to do with public ACLs.",
            HelpName = "ignore|honour",
            Required = true,
        };
        Option<string> bucket = new("--bucket") { Description = "Only this bucket. Default: all buckets.", HelpName = "BUCKET" };
        return new(PublicAccessActions.Set)
        {
            Options = [acls, bucket],
            Read = flags => new PublicAclChange(flags.GetValue(acls), flags.GetValue(bucket)),
            Show = (_, state) => to.WriteLine(state switch
            {
                { Bucket: null, IgnoredBy: null } => "Public ACLs are honoured, unless a bucket or its account ignores them.",
                { Bucket: null } => "All buckets ignore public ACLs. Bucket policies still apply.",
                { IgnoredBy: null } => $"The bucket {state.Bucket} honours public ACLs, including those that were set earlier.",
                _ => $"The bucket {state.Bucket} ignores public ACLs, because of {state.IgnoredBy}.",
            }),
        };
    }

    private static AdminVerb<AccessRepairRequest, AccessRepairReport> Repair(TextWriter to)
    {
        Option<bool> apply = new("--apply") { Description = "Apply the repairs. The exit code is 1 while findings remain." };
        Option<bool> dryRun = new("--dry-run") { Description = "Change nothing. This is the default." };
        Option<string[]> buckets = Names("--bucket", "This bucket came from MinIO: ignore its public ACLs and fix its policy.");
        Option<string[]> remotes = Names("--remote", "The source of the migrations from this remote was MinIO.");
        Option<string[]> replicas = Names("--replicas", "Remove the public ACLs of all replicas in this bucket.");
        Option<string[]> policies = Names("--policy", "This policy, or this key's policy, came from MinIO. '*' means all.");
        return new(PublicAccessActions.Repair)
        {
            Options = [apply, dryRun, buckets, remotes, replicas, policies],
            Read = flags => flags.GetValue(apply) && flags.GetValue(dryRun)
                ? throw new StartupException("give --apply or --dry-run, not both", ExitCode.Usage)
                : new AccessRepairRequest(
                    flags.GetValue(apply), flags.GetValue(buckets), flags.GetValue(remotes), flags.GetValue(replicas),
                    flags.GetValue(policies)),
            Timeout = RepairTimeout,
            InSteps = async (ask, request, _) =>
            {
                AccessRepairReport page = await ask(request);
                List<AccessFinding> findings = [.. page.Findings];
                while (page.Next is not null)
                    findings.AddRange((page = await ask(request with { After = page.Next })).Findings);
                return page with { Findings = findings };
            },
            Show = (_, report) => Show(to, report),
            Exit = report => report.Findings.All(one => one.State == AccessFinding.Repaired) ? ExitCode.Ok : ExitCode.Failed,
        };

        static Option<string[]> Names(string flag, string description)
            => new(flag) { Description = description, HelpName = "NAME" };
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
