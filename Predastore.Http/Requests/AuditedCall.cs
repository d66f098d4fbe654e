using System.Text.Json;
using Predastore.Http.Protocol;
using Predastore.Shards;

namespace Predastore.Http.Requests;

/// <summary>A call of IAM, STS or <c>s3d admin</c>, as the audit log names it.</summary>
/// <param name="Action">What was asked.</param>
/// <param name="Changes">True if the audit log wants it even when it is allowed.</param>
/// <param name="Target">The parameters that say what it is about.</param>
internal sealed record AuditedCall(string Action, bool Changes, string? Target)
{
    private const int TextMax = 512;

    // Only these are logged, because others may be secrets.
    private static readonly HashSet<string> Naming = new(StringComparer.OrdinalIgnoreCase)
    {
        "action", "account", "node", "ids", "old", "by", "bucket", "name", "UserName", "GroupName", "RoleName", "RoleArn", "PolicyName", "PolicyArn", "AccessKeyId",
        "RoleSessionName", "newStatus", "isRemove", "LDAPUsername",
    };

    private static readonly string[] Reading = ["Get", "List", "Find", "Simulate"];

    // These are named like reads, and issue a session.
    private static readonly string[] Issuing = ["GetSessionToken", "GetFederationToken"];

    /// <summary>True if an action of IAM, or one of the administrators' own, is meant to change identities.</summary>
    public static bool IsIamChange(string action) => !Reading.Any(verb => action.StartsWith(verb, StringComparison.Ordinal));

    public static AuditedCall OfIam(string action, IReadOnlyDictionary<string, string> form) => new(
        Cut(action), Issuing.Contains(action) || IsIamChange(action),
        TargetOf(form.Where(pair => pair.Key != "Action").Select(pair => (pair.Key, pair.Value))));

    public static AuditedCall OfAdmin(string action, bool changes, ReadOnlyMemory<byte> body)
    {
        var call = new AuditedCall("admin " + Cut(action), changes, null);
        if (!changes || body.Length == 0)
            return call;
        try
        {
            using var document = JsonDocument.Parse(JsonBody.Normalize(body));
            return call with { Target = TargetOf(Members(document.RootElement)) };
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // The action refuses this body.
            return call;
        }
    }

    /// <summary>A call of <c>mc admin</c>, with its parameters by MinIO's names. Those that name nothing are left out.</summary>
    public static AuditedCall OfMc(string call, bool changes, IEnumerable<(string Name, string Value)> parameters)
    {
        bool isGroup = parameters.Contains(("isGroup", "true"));
        return new("mc admin " + Cut(call), changes, TargetOf(parameters.Distinct().Select(one => (one.Name switch
        {
            "accessKey" => "AccessKeyId",
            "userOrGroup" => isGroup ? "GroupName" : "UserName",
            "user" or "targetUser" or "members" => "UserName",
            "status" => "newStatus",
            "key-id" or "arn" => "name",
            "group" => "GroupName",
            "policies" or "policyName" => "PolicyName",
            _ => one.Name,
        }, one.Value))));
    }

    private static IEnumerable<(string Name, string Value)> Members(JsonElement element) => element.EnumerateObject().SelectMany(member => member.Value.ValueKind switch
    {
        JsonValueKind.Object => Members(member.Value),
        JsonValueKind.Array => [(member.Name, string.Join(',', member.Value.EnumerateArray().Where(item => item.ValueKind == JsonValueKind.Number)))],
        _ => [(member.Name, member.Value.ToString())],
    });

    private static string? TargetOf(IEnumerable<(string Name, string Value)> all)
        => string.Join(' ', all.Where(one => Naming.Contains(one.Name) && one.Value.Length > 0).Select(one => $"{one.Name}={one.Value}")) is { Length: > 0 } text
            ? Cut(text) : null;

    private static string Cut(string text) => ShortText.Cut(text, TextMax);
}
