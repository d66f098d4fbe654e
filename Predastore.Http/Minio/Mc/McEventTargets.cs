using System.Text;
using System.Text.Json.Nodes;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Shards.Crypto;

namespace Predastore.Http.Minio.Mc;

/// <summary><c>mc admin config</c> for notification targets, which are the targets of <c>s3d admin events</c>.</summary>
internal sealed class McEventTargets(AdminActions admin)
{
    public (string Route, McAction Action)[] All =>
    [
        ("PUT set-config-kv", new("SetEventTarget", SetAsync) { IsBodySealed = true, IsBodyRaw = true, AppliesConfig = true }),
        ("GET get-config-kv", new("GetEventTarget", GetAsync) { IsAnswerSealed = true, IsAnswerText = true }),
        ("DELETE del-config-kv",
            new("RemoveEventTarget", RemoveAsync) { IsBodySealed = true, IsBodyRaw = true, AppliesConfig = true }),
    ];

    // No stored secret is carried over, because a caller could have it sent to a new address.
    private async Task<JsonNode?> SetAsync(IamCall call, McCall asked)
    {
        McConfigLine line = McConfigLine.Parse(Encoding.UTF8.GetString(asked.Raw));
        TargetKind kind = KindOf(line);
        (EventTarget target, Dictionary<string, string> shown) = McTargetSettings.Translate(kind, line);
        if ((await ListAsync(call)).Find(row => row.Name == target.Name) is { } old)
        {
            if (old.Kind != kind)
                throw IamError.Exists($"Targets of all kinds share their names, and the {old.Kind} target {old.Name}");
            if (SecretsOf(call, old).SigningKey.Length > 0)
                throw IamError.Invalid($"The target {old.Name} would lose its signing key. Use 's3d admin events set'.");
            target = target with
            {
                Ca = TargetAddress.Parse(kind, target.Address!).UsesTls ? old.Ca : null,
                Accounts = [.. old.Accounts],
                MaxBytes = (long)old.BytesMax,
                MaxDays = (int)old.DaysMax,
                Batch = (int)old.Batch,
            };
        }

        await admin.RunAsync(call, EventActions.Set, new TargetChange(target) { MinioSettings = shown });
        return null;
    }

    private static async Task<JsonNode?> GetAsync(IamCall call, McCall asked)
    {
        McConfigLine line = McConfigLine.Parse(asked.Parameter("key"));
        return string.Concat((await FindAsync(call, line))
            .Select(row => new McConfigLine(line.Subsystem, row.Name, SettingsOf(call, row)).Format() + "\n"));
    }

    private async Task<JsonNode?> RemoveAsync(IamCall call, McCall asked)
    {
        string[] words = Encoding.UTF8.GetString(asked.Raw).Trim().Split(' ', 2);
        McConfigLine line = McConfigLine.Parse(words[0]);
        TargetRow target = (await FindAsync(call, line with { Name = line.Name ?? McConfigLine.DefaultName }))[0];
        if (words.Length > 1)
            throw IamError.Invalid("Single keys cannot be reset. Set the target again without them.");
        await admin.RunAsync(call, EventActions.Remove, new EventRequest(target.Name));
        return null;
    }

    // Terraform compares the whole endpoint. Its query stays a secret if it did not come through this API.
    private static Dictionary<string, string> SettingsOf(IamCall call, TargetRow row) => row.MinioSettings.Count == 0
        ? McTargetSettings.Describe(row)
        : row.MinioSettings.ToDictionary(
            one => one.Key, one => one.Key == "endpoint" ? one.Value + SecretsOf(call, row).Query : one.Value);

    private static TargetSecrets SecretsOf(IamCall call, TargetRow row)
        => TargetSecrets.Parser.ParseFrom(
            row.Secrets.IsEmpty ? [] : call.Gate.Masters.Unwrap(KeyPurpose.StoredSecret, row.Secrets.Span));

    // A line without a name means all targets of its kind.
    private static async Task<List<TargetRow>> FindAsync(IamCall call, McConfigLine line)
    {
        TargetKind kind = KindOf(line);
        List<TargetRow> found = (await ListAsync(call)).FindAll(row => row.Kind == kind && row.Name == (line.Name ?? row.Name));
        return found.Count > 0 || line.Name is null
            ? found
            : throw new IamError("XMinioConfigError", 400, $"The target {line.Subsystem}:{line.Name} does not exist.");
    }

    private static async Task<List<TargetRow>> ListAsync(IamCall call)
    {
        QueryResult found = await call.Gate.Store.QueryAsync(new Query { ListOutboxes = new ListOutboxes() }, call.Cancel);
        return [.. found.Outboxes.Select(state => state.Target).OfType<TargetRow>()];
    }

    private static TargetKind KindOf(McConfigLine line) => line.Subsystem switch
    {
        "notify_webhook" => TargetKind.Webhook,
        "notify_nats" => TargetKind.Nats,
        "notify_kafka" => TargetKind.Kafka,
        "notify_amqp" => TargetKind.Amqp,
        _ => throw McRefusals.Refuse($"config {line.Subsystem}"),
    };
}
