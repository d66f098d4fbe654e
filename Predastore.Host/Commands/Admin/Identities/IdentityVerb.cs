using System.CommandLine;
using System.Text.Json.Nodes;
using Predastore.Host.Config;
using Predastore.Host.Terminal;
using Predastore.Http.Admin.Users;
using Predastore.Shards;
using Spectre.Console;

namespace Predastore.Host.Commands.Admin.Identities;

/// <summary>A verb that is one call of the IAM API.</summary>
internal static class IdentityVerb
{
    private const string OrPrefix = "or only keys that start with PREFIX, which must end with / or *.";

    /// <summary>The account that a verb is about.</summary>
    public static Option<string?> Account() => new("--account")
    {
        Description = "The account. Default: the store's first account.", HelpName = "ID",
    };

    /// <param name="verb">Name on the command line.</param>
    /// <param name="description">For its help.</param>
    /// <param name="action">Action of the IAM API, or one that only administrators have.</param>
    /// <param name="parameters">Flags, each with the parameter that it sets. One that takes several values sets a list.</param>
    /// <param name="show">Shows the answer to people.</param>
    /// <param name="fixedParameters">Parameters without a flag.</param>
    public static AdminVerb<IdentityCall, IdentityAnswer> Make(
        string verb, string description, string action, (Option Flag, string Parameter)[] parameters, Action<IAnsiConsole, JsonObject> show,
        params (string Name, string Value)[] fixedParameters)
    {
        Option<string?> account = Account();
        return new(IdentityActions.IsReading(action) ? IdentityActions.Read : IdentityActions.Change)
        {
            Verb = verb,
            Description = description,
            Options = [.. parameters.Select(parameter => parameter.Flag), account],
            Read = result =>
            {
                var values = new Dictionary<string, string>(fixedParameters.Select(one => KeyValuePair.Create(one.Name, one.Value)));
                foreach ((Option flag, string parameter) in parameters)
                    Add(values, parameter, flag, result);
                return new IdentityCall { Account = result.GetValue(account), Action = action, Parameters = values };
            },
            InSteps = (ask, call, _) => IdentityPages.ReadAllAsync(ask, call),
            FollowUp = MissingBuckets.WarnAsync,
            Show = (console, answer) =>
            {
                show(console, answer.Result);
                foreach (JsonNode? remark in answer.Result["Remarks"]?.AsArray() ?? [])
                    console.MarkupLineInterpolated($"[yellow]! {remark?.ToString()}[/]");
            },
        };
    }

    /// <summary>A flag that must be there.</summary>
    public static Option<string> Needed(string name, string description, string help = "NAME")
        => new(name) { Description = description, HelpName = help, Required = true };

    /// <summary>A flag that may be there.</summary>
    public static Option<string?> Optional(string name, string description, string help = "NAME")
        => NotEmpty(Text(name, description, help));

    /// <summary>A flag that may be there, and may be empty.</summary>
    public static Option<string?> Text(string name, string description, string help)
        => new(name) { Description = description, HelpName = help };

    /// <summary>A flag that can be repeated.</summary>
    public static Option<string[]> Several(string name, string description, string help = "NAME")
        => NotEmpty(new Option<string[]>(name)
        {
            Description = description + " Can be repeated.", HelpName = help, AllowMultipleArgumentsPerToken = true,
        });

    /// <summary>The flags that give rights, for users, groups and keys.</summary>
    public static (Option Flag, string Parameter)[] Rights() =>
    [
        (Several("--may-read", $"Allow listing and reading this bucket, {OrPrefix}", "BUCKET[/PREFIX]"), "MayRead"),
        (Several("--may-write", $"Allow listing, reading, writing and deleting objects in this bucket, {OrPrefix}",
            "BUCKET[/PREFIX]"), "MayWrite"),
        (Several("--may-restore", "Allow rewind restores in this bucket, of the keys that may be read and written.", "BUCKET"),
            "MayRestore"),
    ];

    /// <summary>A table of a list in an answer.</summary>
    public static Action<IAnsiConsole, JsonObject> Table(string list, params (string Title, string Member)[] columns) => (console, result) =>
    {
        Table table = Tables.New([.. columns.Select(column => column.Title)]);
        foreach (JsonNode? row in result[list]?.AsArray() ?? [])
            Tables.Row(table, [.. columns.Select(column => row is JsonValue ? row.ToString() : row?[column.Member]?.ToString() ?? "")]);
        console.Write(table);
    };

    /// <summary>Says that it is done.</summary>
    public static Action<IAnsiConsole, JsonObject> Done(string what) => (console, _) => console.MarkupLineInterpolated($"{what}");

    /// <summary>Shows a new access key, whose secret is shown this once.</summary>
    public static void ShowKey(IAnsiConsole console, JsonObject result)
    {
        console.WriteLine($"Access key   {result["AccessKeyId"]}");
        console.WriteLine($"Secret key   {result["SecretAccessKey"]}");
        console.WriteLine("Save the secret key now: it cannot be shown again.");
    }

    /// <summary>The text of a file that a flag names.</summary>
    /// <exception cref="StartupException">It is not there, empty, or no text.</exception>
    public static string ReadFile(FileInfo file)
    {
        try
        {
            string text = TextFile.Read(file.FullName);
            return string.IsNullOrWhiteSpace(text)
                ? throw new StartupException(
                    $"{file} is empty, so nothing was changed. Check what wrote the file.", ExitCode.Usage)
                : text;
        }
        catch (TextFileException error)
        {
            throw new StartupException($"{file}:{error.Line}: {error.Message}", ExitCode.Usage);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(error.Message, ExitCode.Usage);
        }
    }

    // A shell variable that is not set gives an empty value. Without the flag, a command is often about the root.
    public static Option<T> NotEmpty<T>(Option<T> flag)
    {
        flag.Validators.Add(result =>
        {
            if (result.Tokens.Any(token => token.Value.Length == 0))
                result.AddError($"{flag.Name} is empty. Give it a value, or omit the option.");
        });
        return flag;
    }

    private static void Add(Dictionary<string, string> values, string parameter, Option flag, ParseResult result)
    {
        switch (flag)
        {
            case Option<string[]> several:
                foreach ((int at, string value) in (result.GetValue(several) ?? []).Index())
                    values[$"{parameter}.member.{at + 1}"] = value;
                break;
            case Option<FileInfo> file when result.GetValue(file) is { } path:
                values[parameter] = ReadFile(path).Trim();
                break;
            case Option<bool> given when result.GetValue(given):
                values[parameter] = "true";
                break;
            case Option<string> one when result.GetValue(one) is { } value:
                values[parameter] = value;
                break;
        }
    }
}
