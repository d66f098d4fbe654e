using System.CommandLine;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Users;
using Predastore.Http.Protocol;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin access</c>, <c>bucket-policy</c> and <c>audit</c>: why somebody may do something, and who changed that.</summary>
internal static class AccessCommands
{
    public static IEnumerable<Command> Create(CommandContext context)
    {
        yield return new Command("access", "Explain a denied request, and show who can use a bucket or administer the store.")
        {
            Explain().Create(context), ReviewCommands.Bucket(context), AdministratorCommands.List().Create(context),
        };
        yield return new Command("bucket-policy", "Manage the policy of any bucket, even one that locks out the bucket's owner.")
        {
            Policy("show", "Show the policy of a bucket.", needsFile: false, remove: false).Create(context),
            Policy("set", "Set the policy of a bucket.", needsFile: true, remove: false).Create(context),
            Policy("remove", "Remove the policy of a bucket.", needsFile: false, remove: true).Create(context),
        };
        yield return AuditCommand.Create(context);
    }

    private static AdminVerb<AccessQuestion, AccessAnswer> Explain()
    {
        Option<string[]> with = IdentityVerb.Several("--with", "A condition key of the request, such as aws:SourceIp=192.0.2.1.", "KEY=VALUE");
        return new(IdentityActions.Explain)
        {
            Description = $"{IdentityActions.Explain.Description} The exit code is 0 if the request is allowed, and 1 if it is denied.",
            Options = [with],
            Adjust = (result, question) => question with
            {
                Resource = RequestOptions.IsGiven(result, "--resource") ? question.Resource
                    : question.Action.StartsWith("admin:", StringComparison.OrdinalIgnoreCase) ? "*"
                    : throw new StartupException("Option '--resource' is required.", ExitCode.Usage),
                Keys = (result.GetValue(with) ?? []).Select(pair => pair.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair.ElementAtOrDefault(1) ?? ""),
            },
            Show = (console, answer) =>
            {
                console.MarkupLineInterpolated($"{(answer.Allowed ? "yes" : "no")}: {answer.Reason}");
                foreach (string statement in answer.Statements)
                    console.MarkupLineInterpolated($"  {statement}");
                Warn(console, answer.Warnings);
            },
            Exit = answer => answer.Allowed ? ExitCode.Ok : ExitCode.Failed,
        };
    }

    private static AdminVerb<BucketPolicyChange, BucketPolicyChange> Policy(string verb, string description, bool needsFile, bool remove)
    {
        Option<FileInfo> file = new("--file") { Description = "The policy as JSON.", HelpName = "FILE", Required = true };
        return new(IdentityActions.BucketPolicy)
        {
            Verb = verb,
            Description = description,
            Options = needsFile ? [file] : [],
            Adjust = (result, change)
                => change with { Policy = needsFile ? IdentityVerb.ReadFile(result.GetValue(file)!) : remove ? "" : null },
            Show = (console, answer) =>
            {
                // The console would wrap long lines inside the strings of the JSON.
                console.Profile.Out.Writer.WriteLine(needsFile ? "The policy is set."
                    : remove ? "The policy is removed."
                    : answer.Policy is { Length: > 0 } text ? SafeText.Lines(text) : "The bucket has no policy.");
                Warn(console, answer.Warnings);
            },
        };
    }

    private static void Warn(IAnsiConsole console, IEnumerable<string> warnings)
    {
        foreach (string warning in warnings)
            console.MarkupLineInterpolated($"[yellow]! {warning}[/]");
    }
}
