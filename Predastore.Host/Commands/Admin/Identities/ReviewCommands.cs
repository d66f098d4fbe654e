using System.CommandLine;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Reviews;
using Predastore.Http.Protocol;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary><c>s3d admin access bucket</c> and <c>user show</c>: who can use a bucket, and what a user can do.</summary>
internal static class ReviewCommands
{
    private const int ActionsNamed = 8;

    public static Command Bucket(CommandContext context) => context.Verb(ReviewActions.Bucket, (console, review) =>
    {
        Show(context.Out, console, "Who", [.. review.Callers.Select(
            one => new Line(TitleOf(one, review.Account), one.About, one.Permissions))]);
        Note(context.Out, review.Notes);
    });

    public static Command User(CommandContext context) => context.Verb(ReviewActions.User, (console, user) =>
    {
        TextWriter to = context.Out;
        Fact(to, "User", $"{user.Name} ({user.Arn})");
        Fact(to, "State", user.Disabled ? "disabled, or in a disabled group: no key works" : "enabled");
        Fact(to, "Groups", Join(user.Groups));
        Fact(to, "Policies", Join(user.Policies.Select(one => one.Group is null ? one.Name : $"{one.Name} (group {one.Group})")));
        Fact(to, "Boundary", user.Boundary);
        Fact(to, "Access keys", user.Keys.Count == 0 ? ["none"] : user.Keys.Select(Describe));
        Fact(to, "May assume", user.Roles);
        Fact(to, "Admin actions", Some(user.AdminActions));
        Fact(to, "In the account", user.AccountActions.Count > 0 ? Some(user.AccountActions) : null);
        to.WriteLine();
        if (user.Buckets.Count == 0)
            to.WriteLine("The user can use no bucket.");
        else
            Show(to, console, "Bucket", [.. user.Buckets.Select(one => new Line(
                one.Name + AccountOf(one.Account, user.Account), "", one.Permissions))]);
        Note(to, user.Notes);
    }, verb => verb with { Verb = "show" });

    private static void Show(TextWriter to, IAnsiConsole console, string title, Line[] lines)
    {
        Table table = Tables.New(title, "List", "Read", "Write", "Delete", "Set policy");
        foreach (TableColumn column in table.Columns)
            column.NoWrap = false;
        foreach ((string name, _, BucketPermissions may) in lines)
            Tables.Row(table, name, Cell(may.List), Cell(may.Read), Cell(may.Write), Cell(may.Delete), Cell(may.SetPolicy));
        console.Write(table);
        foreach ((string name, string about, BucketPermissions may) in lines)
        {
            to.WriteLine(SafeText.Line(about.Length > 0 ? $"{name} ({about})" : name));
            foreach (string reason in may.Reasons)
                to.WriteLine($"  {SafeText.Line(reason)}");
            if (may.OtherActions.Count > 0)
                to.WriteLine($"  Also allowed, at least in part: {Some(may.OtherActions)}.");
        }
    }

    private static string Cell(Permission one) => one switch
    {
        { OnlyPrefixes: true } => $"only {Join(one.Prefixes.Select(prefix => prefix + "*"))}",
        { Prefixes.Count: > 0 } => $"{Join(one.Prefixes.Select(prefix => prefix + "*"))}; otherwise depends",
        _ => one.Allowed,
    };

    private static string TitleOf(CallerAccess one, string owner) => one.Kind switch
    {
        "anonymous" => "anyone, without a key",
        "root" => $"root of account {one.Account}",
        _ => $"{one.Kind} {one.Name}{AccountOf(one.Account, owner)}",
    };

    private static string AccountOf(string account, string usual) => account == usual || account.Length == 0
        ? ""
        : $" of account {account}";

    private static string Describe(HeldKey key) => $"{key.Id}: {key.State}{(key.Restricted ? ", restricted" : "")}"
        + (key.LastUsed is { } used ? $", last used about {TimeText.Format(used.ToUnixTimeMilliseconds())}" : "");

    private static string Some(IReadOnlyList<string> actions) => actions.Count > ActionsNamed
        ? $"{Plural.Count(actions.Count, "action")}, which --json lists"
        : Join(actions);

    private static string Join(IEnumerable<string> names) => string.Join(", ", names.DefaultIfEmpty("none"));

    private static void Fact(TextWriter to, string name, params IEnumerable<string?> values)
    {
        foreach ((int at, string value) in values.OfType<string>().Index())
            to.WriteLine($"{(at == 0 ? name : ""),-16}{SafeText.Line(value)}");
    }

    private static void Note(TextWriter to, IEnumerable<string> notes)
    {
        to.WriteLine();
        foreach (string note in notes)
            to.WriteLine(SafeText.Line(note));
    }

    private sealed record Line(string Name, string About, BucketPermissions Permissions);
}
