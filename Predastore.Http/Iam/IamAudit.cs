using Predastore.Actors.Metadata;

namespace Predastore.Http.Iam;

/// <summary>What the audit row of an IAM call names.</summary>
internal static class IamAudit
{
    private const int DetailsMax = 10;
    private const int DetailLengthMax = 256;

    /// <summary>The resource of a call, and the accounts, keys and policies that the resource does not name.</summary>
    public static string TargetOf(string resource, ChangeIdentities change, IamCall call)
    {
        IEnumerable<(string Label, string? Name)> details =
        [
            .. change.Puts.Select(row => (row.Document.IsEmpty ? LabelOf(row.Kind) : LimitedLabelOf(row.Kind), (string?)row.Id)),
            .. change.Deletes.Select(row => (LabelOf(row.Kind), (string?)row.Id)),
            ("policy", call["PolicyArn"] ?? call["PolicyName"]),
            ("group", call["GroupName"]),
            ("user", call["UserName"]),
            .. Members("policy", "Policies"),
            .. Members("may read", "MayRead"),
            .. Members("may write", "MayWrite"),
            .. Members("may restore", "MayRestore"),
        ];
        string[] words = resource.Split(' ', '/');
        IEnumerable<string> told = details
            .Where(one => one is { Label.Length: > 0, Name.Length: <= DetailLengthMax }
                && one.Name != resource && !words.Contains(one.Name))
            .Select(one => $"{one.Label} {one.Name}").Take(DetailsMax);
        return string.Join(", ", resource.Length > 0 ? told.Prepend(resource) : told);

        IEnumerable<(string, string?)> Members(string label, string list)
            => call.Members(list).Select(name => (label, (string?)name));
    }

    private static string LimitedLabelOf(IdentityType kind) => kind == IdentityType.IdentityKey ? "limited key" : LabelOf(kind);

    private static string LabelOf(IdentityType kind) => kind switch
    {
        IdentityType.IdentityKey => "key",
        IdentityType.IdentityAccount => "account",
        _ => "",
    };
}
