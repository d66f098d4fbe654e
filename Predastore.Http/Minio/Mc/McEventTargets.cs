using System.Text;
using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc admin config</c> for notification targets, which are the targets of <c>s3d admin events</c>.</summary>
internal sealed class McEventTargets(AdminActions admin)
{
    public (string Route, McAction Action)[] All =>
    [
        ("PUT set-config-kv", Change("SetEventTarget", SetAsync)),
        ("PUT config", Change("SetEventTarget", ImportAsync)),
        ("GET get-config-kv", new("GetEventTarget", GetAsync) { IsAnswerSealed = true, IsAnswerText = true }),
        ("DELETE del-config-kv", Change("RemoveEventTarget", RemoveAsync)),
    ];

    private static McAction Change(string action, Func<IamCall, string, Task> change) => new(action, async (call, asked) =>
    {
        await change(call, Encoding.UTF8.GetString(asked.Raw).TrimStart('\uFEFF'));
        return null;
    })
    { IsBodySealed = true, IsBodyRaw = true, AppliesConfig = true };

    private Task SetAsync(IamCall call, string text) => SetAsync(call, McConfigLine.Parse(text));

    private async Task SetAsync(IamCall call, McConfigLine line)
        => await admin.RunAsync(call, EventActions.Set, Prepare(call.Gate, line, await call.Gate.ListTargetsAsync(call.Cancel)));

    // Each line is a 'config set'. No target is saved before all lines have been checked.
    private async Task ImportAsync(IamCall call, string text)
    {
        List<TargetRow> targets = await call.Gate.ListTargetsAsync(call.Cancel);
        List<(int Number, TargetChange Change)> changes = [];
        (int number, string outcome) = (0, "Nothing was changed.");
        try
        {
            foreach (string words in text.Split('\n', StringSplitOptions.TrimEntries))
            {
                number++;
                if (words is "" or ['#', ..] || McConfigLine.Parse(words) is var line && AsksForNothing(line, targets))
                    continue;
                TargetChange change = Prepare(call.Gate, line, targets);
                if (changes.Exists(earlier => earlier.Change.Target!.Name == change.Target!.Name))
                    throw IamError.Invalid($"An earlier line sets the target {change.Target!.Name} too.");
                targets.Add(TargetRows.Check(change.Target!).Row);
                changes.Add((number, change));
            }

            foreach ((int at, TargetChange change) in changes)
            {
                number = at;
                await admin.RunAsync(call, EventActions.Set, change);
                outcome = "The targets of the earlier lines are saved.";
            }
        }
        catch (Exception error) when (error is IamError or AdminException { Fault: AdminFault.Invalid or AdminFault.Refused })
        {
            throw IamError.Invalid($"Line {number}: {error.Message} {outcome}");
        }
    }

    // MinIO's export has a line for every subsystem, also for those that are off or not set up.
    private static bool AsksForNothing(McConfigLine line, List<TargetRow> targets)
        => (McTargetSettings.SwitchOf(line.Settings.GetValueOrDefault("enable")) == false
                || line.Settings.Values.All(value => value.Length == 0))
            && !(FindKind(line) is { } kind && Find(targets, kind, line.Name) is not null);

    private static TargetChange Prepare(Gate gate, McConfigLine line, List<TargetRow> targets)
    {
        TargetKind kind = KindOf(line);
        TargetChange change;
        if (Find(targets, kind, line.Name) is { } old)
        {
            change = new McStoredTarget(old, gate.Masters).Change(line);
        }
        else
        {
            string name = TargetNames.OfMinio(line.Name ?? McConfigLine.DefaultName, kind, targets);
            (EventTarget target, Dictionary<string, string> shown) = McTargetSettings.Translate(kind, line with { Name = name });
            change = new TargetChange(target) { MinioSettings = shown };
        }

        // During an upgrade, a script gets the target that it got before: one that needs its stream, exchange and queue.
        if (gate.Store.FeatureLevel < Feature.TargetOptions)
            return change with { Target = change.Target! with { CoreNats = false, Declare = null, DropUnrouted = false } };
        return change with { ConnectOnly = true };
    }

    // A line without a name means all targets of its kind.
    private static async Task<JsonNode?> GetAsync(IamCall call, McCall asked)
    {
        McConfigLine line = McConfigLine.Parse(asked.Parameter("key"));
        TargetKind kind = KindOf(line);
        List<TargetRow> targets = await call.Gate.ListTargetsAsync(call.Cancel);
        return string.Concat((line.Name is null ? targets.FindAll(row => row.Kind == kind) : [Require(targets, line)]).Select(
            row => new McConfigLine(
                line.Subsystem, TargetNames.WithoutKind(row.Name, kind), new McStoredTarget(row, call.Gate.Masters).Shown())
                .Format() + "\n"));
    }

    // With keys after the target, only those are reset.
    private async Task RemoveAsync(IamCall call, string text)
    {
        string[] words = text.Split(' ', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        McConfigLine line = McConfigLine.Parse(string.Join(' ', words.Select((word, at) => at == 0 ? word : $"{word}=")));
        TargetRow target = Require(await call.Gate.ListTargetsAsync(call.Cancel), line);
        if (line.Settings.Values.Any(value => value.Length > 0))
            throw IamError.Invalid("Name the keys to reset without values.");
        if (words.Length > 1)
            await SetAsync(call, line);
        else
            await admin.RunAsync(call, EventActions.Remove, new EventRequest(target.Name));
    }

    private static TargetRow? Find(List<TargetRow> targets, TargetKind kind, string? name)
    {
        string stored = TargetNames.OfMinio(name ?? McConfigLine.DefaultName, kind, targets);
        return targets.Find(row => row.Name == stored);
    }

    private static TargetRow Require(List<TargetRow> targets, McConfigLine line) => Find(targets, KindOf(line), line.Name)
        ?? throw new IamError(
            "XMinioConfigError", 400, $"The target {line.Subsystem}:{line.Name ?? McConfigLine.DefaultName} does not exist.");

    private static TargetKind? FindKind(McConfigLine line)
        => line.Subsystem.Split('_', 2) is ["notify", string kind] ? TargetNames.KindOf(kind) : null;

    private static TargetKind KindOf(McConfigLine line) => FindKind(line) ?? throw McRefusals.Refuse($"config {line.Subsystem}");
}
