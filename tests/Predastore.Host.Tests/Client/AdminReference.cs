using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Policies;

namespace Predastore.Host.Tests.Client;

/// <summary>Writes docs/reference/admin-api.md from the contracts, their JSON forms, and the comments of their records.</summary>
internal sealed class AdminReference
{
    private const string Head = """
        # Admin API and status

        `s3d admin` and the console manage a cluster through this JSON API, and your own programs can use it too.
        This page is generated from the source by `AdminReferenceSpecs`; do not edit it.

        - [Actions](#actions)
        - [Identity actions](#identity-actions): accounts, users, access keys, KMS keys and rate limits
        - [Permissions](#permissions)
        - [Requests and responses](#requests-and-responses)
        - [Status](#status)

        ## Calling the API

        Send `POST /_/admin/ACTION` to the S3 port of any node, with a JSON body of at most 256 KiB. An empty body is
        treated as `{}`, and read-only actions also accept GET. A query string is refused. An action that changes state refuses
        unknown or repeated fields, unknown parameters of identity actions, and unknown IDs. Its error names them.

        Sign the request with Signature Version 4, as for S3, using the root key or a key with the [permission](#permissions).
        The signature must be in the `Authorization` header and must cover the body. Any other request gets 403.

        `GET /_/status` needs the same signature and returns [ClusterStatus](#clusterstatus), which is what
        `s3d status --json` prints. Later versions add fields to responses, so ignore the fields that you do not know.

        Some action and field names differ from the terms of the manual:

        | In the API | In the manual and the CLI |
        |---|---|
        | `census` | consistency check (`s3d admin fsck`) |
        | `code` | erasure coding scheme (`s3d admin erasure`) |
        | `storage` | disk (`s3d admin disk`) |
        | `move`, `cut` | migration, cutover (`s3d admin migrate`) |
        | `site/switch`, `site/promote`, `era` | switchover, failover, site epoch |

        ## Errors

        A failed action returns [AdminError](#adminerror):

        | Status | `error` | Meaning |
        |---|---|---|
        | 400 | `invalid` | The request is malformed, or a value is not valid. |
        | 403 | `denied` | The request needs a further permission. A denial of the whole action is an S3 error document. |
        | 404 | `notfound` | The action, or the resource that it refers to, does not exist. |
        | 409 | `refused` | The action would be unsafe, or is not possible in the current state. |
        | 503 | `unavailable` | Nothing was applied. You can retry, also on another node. |
        | 504 | `unknown` | All or part of the action may have been applied. Check `identity/audit` before you retry. |

        ## Actions

        | Action | Changes state | Request | Response | Description |
        |---|---|---|---|---|

        """;

    private readonly SourceComments _comments =
        new("Predastore.Http/Admin", "Predastore.Actors/Maintenance", "Predastore.Actors/Problems");
    private readonly List<JsonTypeInfo> _types = [];

    public string Write()
    {
        var page = new StringBuilder(Head);
        foreach (AdminContract action in AdminContracts.All)
        {
            string changes = action.Effect == AdminEffect.Converges ? "yes; safe to retry" : action.Changes ? "yes" : "no";
            if (action.UnderLock?.Risk is { } risk)
                changes += $"; a rewind lock refuses {risk.ToLowerInvariant()}";
            string request = FormOf(action, "Request"), answer = FormOf(action, "Answer");
            page.Append(Row($"`{action.Name}`", changes, request, answer, action.Description));
        }

        page.Append('\n').Append(IdentityActionReference.Text);
        page.Append(Permissions());
        page.Append("\n## Requests and responses\n");
        NameOf(AdminErrorJson.Default.AdminError);
        int status = Describe(page, 0);
        page.Append("\n## Status\n");
        NameOf(ClusterStatusJson.Default.ClusterStatus);
        Describe(page, status);
        return page.ToString();
    }

    private static string Permissions() => """

        ## Permissions

        [Administrators](../guides/administrators.md) explains how to grant these. A route in several rows needs all of them.
        For a change of identities, [its effects](access.md#permissions-for-a-change-of-identities) decide. Each built-in policy
        includes those before it.

        | Permission | Built-in policy | Actions, identity actions and calls of `mc admin` |
        |---|---|---|

        """ + string.Concat(AdminRoutes.Actions.Select(action => Row(
            $"`{action}`",
            $"Cluster{Enum.GetValues<AdminRoutes.Tier>().First(tier => AdminRoutes.ActionsOf(tier).Contains(action))}",
            string.Join(", ", AdminRoutes.All.Where(route => route.Contains(action))
                .Select(route => $"`{route.Key.Replace(AdminRoutes.OfIdentity(""), "")}`")))));

    private static string Row(params string[] cells) => $"| {string.Join(" | ", cells)} |\n";

    private string FormOf(AdminContract action, string part)
        => action.GetType().GetProperty(part)?.GetValue(action) is JsonTypeInfo form ? NameOf(form) : "bytes";

    // The list grows meanwhile, because members name more types.
    private int Describe(StringBuilder page, int at)
    {
        for (; at < _types.Count; at++)
        {
            JsonTypeInfo form = _types[at];
            page.Append($"\n### {form.Type.Name}\n\n{_comments.Of(form.Type)}".TrimEnd());
            page.Append("\n\n| Field | Type | Description |\n|---|---|---|\n");
            if (form.PolymorphismOptions is { } kinds)
            {
                page.Append(Row($"`{kinds.TypeDiscriminatorPropertyName}`", "string", "Must come first: " + string.Join(", ",
                    kinds.DerivedTypes.Select(kind
                        => $"`{kind.TypeDiscriminator}` for {NameOf(form.Options.GetTypeInfo(kind.DerivedType))}"))));
            }

            foreach (JsonPropertyInfo member in form.Properties.Where(member => member.Get is not null))
            {
                var property = (PropertyInfo)member.AttributeProvider!;
                string type = NameOf(form.Options.GetTypeInfo(member.PropertyType));
                bool mayBeNull = new NullabilityInfoContext().Create(property).ReadState == NullabilityState.Nullable;
                string meaning = _comments.Of(property.DeclaringType!, property.Name);
                page.Append(Row($"`{member.Name}`", mayBeNull ? type + " or null" : type, meaning));
            }
        }

        return at;
    }

    private string NameOf(JsonTypeInfo form)
    {
        Type type = form.Type;
        if (Nullable.GetUnderlyingType(type) is { } inner)
            return NameOf(form.Options.GetTypeInfo(inner));
        if (type == typeof(NoArguments))
            return "none";
        if (form.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary)
        {
            string element = NameOf(form.Options.GetTypeInfo(form.ElementType!));
            return form.Kind == JsonTypeInfoKind.Enumerable ? $"array of {element}" : $"map of string to {element}";
        }

        if (form.Kind == JsonTypeInfoKind.Object)
        {
            if (_types.All(known => known.Type != type))
                _types.Add(form);
            return $"[{type.Name}](#{type.Name.ToLowerInvariant()})";
        }

        return type.IsEnum
            ? string.Join(", ", Enum.GetValues(type).Cast<object>().Select(word => $"`{JsonSerializer.Serialize(word, form)}`"))
            : type.Name switch
            {
                "String" => "string",
                "Boolean" => "boolean",
                "Int32" or "UInt32" or "Int64" or "UInt64" or "Double" => "number",
                "DateTimeOffset" => "time (ISO 8601)",
                "Guid" => "UUID",
                "ReadOnlyMemory`1" => "Base64",
                "JsonObject" => "object",
                _ => throw new NotSupportedException($"The reference has no word for {type}. Add one here."),
            };
    }
}
