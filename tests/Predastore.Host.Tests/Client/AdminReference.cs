using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Predastore.Http.Admin;

namespace Predastore.Host.Tests.Client;

/// <summary>Writes docs/admin-api.md from the contracts, their JSON forms, and the comments of their records.</summary>
internal sealed class AdminReference
{
    private const string Head = """
        # Admin API and status

        `s3d admin` and the console manage a cluster through these actions, and your programs can too.
        `AdminReferenceSpecs` writes this page from the source, so do not edit it.

        Send `POST /_/admin/ACTION` to the S3 port of any node, with the request as JSON of at most 256 KiB. An empty body
        counts as `{}`, and an action that changes nothing also takes GET. Sign as for S3, with the key of an administrator
        of the cluster file. The signature must be in the `Authorization` header and cover the body. All others get 403.

        `GET /_/status` needs an administrator's signature too, and answers with [ClusterStatus](#clusterstatus).
        `s3d status --json` prints it. Later versions add members to answers, so ignore those that you do not know.

        An action that fails answers with [AdminError](#adminerror):

        | Status | `error` | Meaning |
        |---|---|---|
        | 400 | `invalid` | The request makes no sense. |
        | 404 | `notfound` | What it names does not exist. |
        | 409 | `refused` | It would be unsafe, or is not possible now. |
        | 503 | `unavailable` | No part of it was carried out, so you may ask another node. |
        | 504 | `unknown` | It may have been carried out, or a part of it. Look at `identity/audit` before you repeat it. |

        ## Actions

        | Action | Changes | Request | Answer | What it does |
        |---|---|---|---|---|

        """;

    private readonly SourceComments _comments = new("Predastore.Http/Admin", "Predastore.Actors/Maintenance");
    private readonly List<JsonTypeInfo> _types = [];

    /// <summary>Every declared action, by name.</summary>
    public static IReadOnlyList<AdminContract> Contracts { get; } =
    [
        .. typeof(AdminContract).Assembly.GetExportedTypes()
            .SelectMany(type => type.GetFields(BindingFlags.Public | BindingFlags.Static))
            .Where(member => member.FieldType.IsAssignableTo(typeof(AdminContract)))
            .Select(member => (AdminContract)member.GetValue(null)!).OrderBy(contract => contract.Name, StringComparer.Ordinal),
    ];

    public string Write()
    {
        var page = new StringBuilder(Head);
        foreach (AdminContract action in Contracts)
        {
            string changes = action.Effect == AdminEffect.Converges ? "yes; safe to repeat" : action.Changes ? "yes" : "no";
            string request = FormOf(action, "Request"), answer = FormOf(action, "Answer");
            page.Append(Row($"`{action.Name}`", changes, request, answer, action.Description));
        }

        page.Append("\n## Requests and answers\n");
        NameOf(AdminErrorJson.Default.AdminError);
        int status = Describe(page, 0);
        page.Append("\n## Status\n");
        NameOf(ClusterStatusJson.Default.ClusterStatus);
        Describe(page, status);
        return page.ToString();
    }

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
            page.Append("\n\n| Member | Type | Meaning |\n|---|---|---|\n");
            if (form.PolymorphismOptions is { } kinds)
            {
                page.Append(Row($"`{kinds.TypeDiscriminatorPropertyName}`", "text", "It comes first: " + string.Join(", ",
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
            return "nothing";
        if (form.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary)
        {
            string element = NameOf(form.Options.GetTypeInfo(form.ElementType!));
            return form.Kind == JsonTypeInfoKind.Enumerable ? $"list of {element}" : $"names, each with {element}";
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
                "String" => "text",
                "Boolean" => "true or false",
                "Int32" or "UInt32" or "Int64" or "UInt64" or "Double" => "number",
                "DateTimeOffset" => "time (ISO 8601)",
                "Guid" => "UUID",
                "ReadOnlyMemory`1" => "Base64",
                "JsonObject" => "object",
                _ => throw new NotSupportedException($"The reference has no word for {type}. Add one here."),
            };
    }
}
