using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Predastore.Host.Client;
using Predastore.Host.Client.Buckets;
using Predastore.Host.Commands.Admin;
using Predastore.Host.Commands.Help;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Protocol;
using Spectre.Console;

namespace Predastore.Host.Commands;

/// <summary><c>s3d bucket</c>: what an init job needs, without another S3 client.</summary>
internal sealed class BucketCommands(CommandContext context)
{
    private static readonly string[] SwitchValues =
        ["off", "yes", "enable", "enabled", "disabled", "suspended", "compliance", "governance"];

    public Command Create() => new("bucket", "Create and list buckets, show their settings and usage, and publish them.")
    {
        Ensure(), List(), Info(), Anonymous(), Usage(),
    };

    private static Argument<string> Name() => new("NAME") { Description = "The bucket." };

    private Command Ensure()
    {
        Argument<string[]> names = new("NAME") { Description = "The buckets.", Arity = ArgumentArity.OneOrMore };
        Option<bool> versioning = CommonOptions.Switch("--versioning", "Enable versioning, also if the bucket exists.");
        Option<bool> locking = CommonOptions.Switch(
            "--object-lock", "Enable Object Lock and versioning. It is an error if the bucket exists without Object Lock.");
        var command = new Command("create", "Create buckets unless they exist. Safe to repeat in scripts.")
        {
            names, versioning, locking,
        };
        return Connect(command, async (session, flags) =>
        {
            // The parser takes an unknown option for one more name.
            if (Array.Find(flags.GetRequiredValue(names), name => name.StartsWith('-')) is { } option)
                throw new StartupException(UsageError.UnknownOption(command, option), ExitCode.Usage);
            if ((flags.GetValue(versioning) || flags.GetValue(locking)) && flags.GetRequiredValue(names) is [_, _, ..] several
                && several.Intersect(SwitchValues).FirstOrDefault() is { } value)
            {
                throw new StartupException(
                    $"--versioning and --object-lock take no value; if '{value}' is a bucket, create it by itself",
                    ExitCode.Usage);
            }

            string[] valid = [.. flags.GetRequiredValue(names).Select(BucketClient.Checked)];
            foreach (string name in valid)
            {
                await new BucketClient(session).EnsureAsync(name, flags.GetValue(versioning), flags.GetValue(locking));
                context.Out.WriteLine($"Bucket {name} is ready.");
            }
        });
    }

    private Command List()
    {
        Option<bool> json = CommonOptions.Json();
        var command = new Command("list", "List the buckets of your account. 's3d admin usage' lists all accounts.") { json };
        return Connect(command, async (session, flags) =>
        {
            List<ListedBucket> buckets = await new BucketClient(session).ListAsync();
            if (flags.GetValue(json))
            {
                context.Out.WriteLine(JsonSerializer.Serialize(buckets, BucketJson.Default.ListListedBucket));
                return;
            }

            Table table = Tables.New("Bucket", "Created");
            buckets.ForEach(bucket => Tables.Row(table, bucket.Name, bucket.Created));
            Tables.ConsoleFor(context).Write(table);
        });
    }

    private Command Info()
    {
        (Argument<string> name, Option<bool> json) = (Name(), CommonOptions.Json());
        var command = new Command(
            "info", "Show the size, the quota and the settings of a bucket. It leaves out what your key may not read.")
        {
            name, json,
        };
        return Connect(command, async (session, flags) =>
        {
            BucketInfo info = await BucketInfo.ReadAsync(session, flags.GetRequiredValue(name));
            if (flags.GetValue(json))
                context.Out.WriteLine(JsonSerializer.Serialize(info, BucketJson.Default.BucketInfo));
            else
                Show(info);
        });
    }

    private void Show(BucketInfo info)
    {
        IEnumerable<(string Title, string? Value)> usage = info.Usage is { } used
            ? QuotaCommands.Titles.Zip(QuotaCommands.Cells(used.Used, used.Quota, used.RewindBytes))
                .Select(cell => (cell.First, (string?)(cell.Second is "" ? "none" : cell.Second)))
                .Prepend(("Account", used.Account))
            : [("Size and quota", null)];
        foreach ((string title, string? value) in usage.Prepend(("Bucket", info.Name))
            .Concat(BucketInfo.Parts.Select(part => (part.Title, info.Settings[part.Resource]))))
            context.Out.WriteLine($"{title,-20} {SafeText.Line(value ?? "(access denied)")}");
        context.Out.WriteLine($"'s3d admin access bucket {info.Name}' shows who can use it.");
        if (info.Usage is { Counting: true })
            context.Out.WriteLine("The cluster is still counting older data, so the figures are too low.");
    }

    private Command Anonymous()
    {
        Argument<string> name = Name(), access = new("ACCESS")
        {
            Description = "none, download (list and read), upload (write and delete), or public (both).",
        };
        access.AcceptOnlyFromAmong("none", "download", "upload", "public");
        Option<bool> replace = CommonOptions.Switch("--replace", "Discard the bucket policy even if it has other statements.");
        var command = new Command(
            "anonymous", "Set the bucket policy for requests without credentials. Safe to repeat in scripts. ACLs are kept.")
        {
            name, access, replace,
        };
        return Connect(command, async (session, flags) =>
        {
            (string bucket, string level) = (flags.GetRequiredValue(name), flags.GetRequiredValue(access));
            await new BucketClient(session).SetAnonymousAsync(
                bucket, level is "download" or "public", level is "upload" or "public", flags.GetValue(replace));
            context.Out.WriteLine($"The policy of bucket {bucket} allows " + level switch
            {
                "download" => "anybody to list and read objects.",
                "upload" => "anybody to write and delete objects.",
                "public" => "anybody to list, read, write and delete objects.",
                _ => "no anonymous access. 's3d admin public-access list' shows whether ACLs do.",
            });
        });
    }

    private Command Usage()
    {
        (Argument<string> name, Option<bool> json) = (Name(), CommonOptions.Json());
        Option<string> prefix = new("--prefix") { Description = "Count only keys with this prefix.", HelpName = "TEXT" };
        var command = new Command(
            "usage", "Show the current and noncurrent data of a bucket by folder. It lists every version, which takes time.")
        {
            name, prefix, json,
        };
        return Connect(command, async (session, flags) =>
        {
            string bucket = flags.GetRequiredValue(name);
            List<PrefixUsage> rows = await PrefixUsage.ScanAsync(session, bucket, flags.GetValue(prefix) ?? "");
            if (flags.GetValue(json))
                context.Out.WriteLine(JsonSerializer.Serialize(rows, BucketJson.Default.ListPrefixUsage));
            else
                Show(rows);
            if (rows.Count == PrefixUsage.RowsMax)
                context.Error.WriteLine("s3d: warning: further folders count only in the total; select them with --prefix");
        });
    }

    private void Show(List<PrefixUsage> rows)
    {
        Table table = Tables.New("Prefix", "Current", "Size", "Noncurrent", "Size", "Delete markers");
        foreach (PrefixUsage row in rows.Skip(1).Append(rows[0]))
        {
            Tables.Row(
                table, row == rows[0] ? "(total)" : row.Prefix, $"{row.CurrentObjects:N0}", StatusTable.Bytes(row.CurrentBytes),
                $"{row.NoncurrentVersions:N0}", StatusTable.Bytes(row.NoncurrentBytes), $"{row.DeleteMarkers:N0}");
        }

        Tables.ConsoleFor(context).Write(table);
    }

    private Command Connect(Command command, Func<S3Session, ParseResult, Task> work)
    {
        Option<TimeSpan?> wait = DurationOption.Create("--wait", "Retry this long, like 2m, while no node is available.");
        command.Options.Add(wait);
        var target = new TargetOptions(command);
        command.SetAction((flags, cancel) => CommandLine.GuardAsync(context, async () =>
        {
            using var session = new S3Session(target.Read(flags, context), context.Time, cancel)
            {
                Wait = flags.GetValue(wait) ?? TimeSpan.Zero,
            };
            await work(session, flags);
            return ExitCode.Ok;
        }));
        return command;
    }
}

/// <summary>The JSON output of <c>s3d bucket</c>, made without reflection.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true)]
[JsonSerializable(typeof(BucketInfo))]
[JsonSerializable(typeof(List<ListedBucket>))]
[JsonSerializable(typeof(List<PrefixUsage>))]
internal sealed partial class BucketJson : JsonSerializerContext;
