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
        yield return new Command("access", "Who may do what, and why.") { Explain().Create(context) };
        yield return new Command("bucket-policy", "The policy of any bucket, also one that shuts out its owner.")
        {
            Policy("show", "Show the policy.", needsFile: false, remove: false).Create(context),
            Policy("set", "Set the policy.", needsFile: true, remove: false).Create(context),
            Policy("remove", "Remove the policy.", needsFile: false, remove: true).Create(context),
        };
        yield return AuditCommand.Create(context);
    }

    private static AdminVerb<AccessQuestion, AccessAnswer> Explain()
    {
        Option<string?> account = IdentityVerb.Account(), user = IdentityVerb.Optional("--user", "The user who asks. Without it, the account itself.");
        Option<string?> key = IdentityVerb.Optional("--key", "An access key instead of a user.", "ID");
        Option<string?> token = IdentityVerb.Optional("--session-token", "The token, if the key is that of a session.", "TOKEN");
        Option<bool> anonymous = new("--anonymous") { Description = "Ask about requests without a signature." };
        Option<string> action = IdentityVerb.Needed("--action", "What he would do, such as s3:GetObject.", "ACTION");
        Option<string> resource = IdentityVerb.Needed("--resource", "What he would do it to, such as arn:aws:s3:::BUCKET/KEY.", "ARN");
        Option<string[]> with = IdentityVerb.Several("--with", "A condition key of the request, such as aws:SourceIp=192.0.2.1.", "KEY=VALUE");
        return new(IdentityActions.Explain)
        {
            Description = $"{IdentityActions.Explain.Description} The exit code is 0 if he may, else 1.",
            Options = [account, user, key, token, anonymous, action, resource, with],
            Read = result => new AccessQuestion
            {
                Account = result.GetValue(account), User = result.GetValue(user), Key = result.GetValue(key), Anonymous = result.GetValue(anonymous),
                Action = result.GetValue(action)!, Resource = result.GetValue(resource)!, SessionToken = result.GetValue(token),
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
        Option<string> bucket = IdentityVerb.Needed("--bucket", "The bucket.", "BUCKET");
        Option<FileInfo> file = new("--file") { Description = "The policy as JSON.", HelpName = "FILE", Required = true };
        return new(IdentityActions.BucketPolicy)
        {
            Verb = verb,
            Description = description,
            Options = needsFile ? [bucket, file] : [bucket],
            Read = result => new BucketPolicyChange(
                result.GetValue(bucket)!, needsFile ? IdentityVerb.ReadFile(result.GetValue(file)!) : remove ? "" : null),
            Show = (console, answer) =>
            {
                // The console would wrap long lines inside the strings of the JSON.
                console.Profile.Out.Writer.WriteLine(needsFile ? "The policy is in force."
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
