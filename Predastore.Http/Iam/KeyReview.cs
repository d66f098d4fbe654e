using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Shards;

namespace Predastore.Http.Iam;

/// <summary>Finds the keys that could do more in version 0.2.0 than they were given, in all accounts.</summary>
internal static class KeyReview
{
    // The beginnings of the condition keys that had no value there, or none for the policies of users.
    private static readonly string[] KeysWithoutValue =
    [
        "iam:", "aws:resourcetag", "aws:requesttag", "aws:tagkeys", "aws:resourceaccount", "aws:tokenissuetime",
        "aws:multifactorauthpresent", "aws:sourceidentity", "s3:object-lock-", "s3:requestobjecttag", "s3:existingobjecttag",
        "s3:locationconstraint", "aws:viaawsservice",
    ];

    public static async Task<object?[]> ListAsync(IamCall call)
    {
        HashSet<string> accounts = [.. call.Gate.Identities.File.Accounts.Select(account => account.Id)];
        await foreach (IdentityRow account in List(new ListIdentities { Kind = IdentityType.IdentityAccount }))
            accounts.Add(account.Id);

        // Older replicas would take the listing of all accounts for a listing of none.
        bool seesAll = call.Gate.Store.FeatureLevel >= Feature.SessionFacts;
        IEnumerable<ListIdentities> queries = seesAll
            ? [new ListIdentities { Kind = IdentityType.IdentityKey, AllAccounts = true }]
            : accounts.Select(id => new ListIdentities { Kind = IdentityType.IdentityKey, Account = id });
        var found = new List<object?[]>();
        foreach (ListIdentities query in queries)
        {
            await foreach (IdentityRow key in List(query))
            {
                if (await ReviewAsync(call, key, accounts.Contains(key.Account)) is { } finding)
                    found.Add(finding);
            }
        }

        string[] remarks = seesAll
            ? []
            : ["The keys of removed accounts are missing. Run this again after 's3d admin upgrade finish'."];
        return [IamXml.List("Keys", found, finding => finding), IamXml.List("Remarks", remarks, remark => remark)];

        IAsyncEnumerable<IdentityRow> List(ListIdentities query) => call.Gate.Store.ListIdentitiesAsync(query, call.Cancel);
    }

    private static async Task<object?[]?> ReviewAsync(IamCall call, IdentityRow key, bool hasAccount)
    {
        var query = new FindIdentities { WithReferences = true, Names = { new IdentityName { Kind = key.Kind, Id = key.Id } } };
        IList<IdentityRow> rows = await call.Gate.Store.FindIdentitiesAsync(query, call.Cancel);
        string remove = $"s3d admin key remove --account {key.Account} --id {ShellText.Word(key.Id)}";
        (string? why, string advice) = (hasAccount, key.Owner == key.Account && !key.Document.IsEmpty) switch
        {
            (false, _) => ("Its account was removed, but the key kept working.", $"It no longer works. Remove it: {remove}"),
            (_, true) => (
                "It is a root key restricted by a policy, but it had all permissions of the account.",
                $"Its policy is now enforced. Check the account's buckets, their policies and its keys. If in doubt: {remove}"),
            _ => (
                rows.SelectMany(PoliciesOf).Select(policy => FindGap(policy.Name, policy.Text))
                    .FirstOrDefault(gap => gap is not null),
                "The statement is now enforced. "
                    + "Check the audit log and the access logs for requests that it should have denied."),
        };
        return why is null ? null :
        [
            new XElement("AccountId", key.Account), new XElement("AccessKeyId", key.Id),
            IamXml.Text("UserName", rows.FirstOrDefault(row => row.Kind == IdentityType.IdentityUser)?.Name),
            new XElement("Status", key.Inactive ? "Inactive" : "Active"), IamXml.Time("CreateDate", key.CreatedMs),
            key.UsedMs > 0 ? IamXml.Time("LastUsed", key.UsedMs) : null, IamXml.Text("Description", key.Description),
            new XElement("Reason", why), new XElement("Advice", advice),
        ];
    }

    private static IEnumerable<(string Name, ReadOnlyMemory<byte> Text)> PoliciesOf(IdentityRow row) => row.Kind switch
    {
        IdentityType.IdentityKey when !row.Document.IsEmpty => [("the key's policy", row.Document.Memory)],
        IdentityType.IdentityPolicy => [(Arns.Of(row), PolicyTexts.Default(row).Text.Memory)],
        _ => row.Inline.Select(inline => ($"{inline.Name} of {Arns.Of(row)}", inline.Text.Memory)),
    };

    private static string? FindGap(string name, ReadOnlyMemory<byte> text)
    {
        foreach (PolicyStatement statement in PolicyTexts.Read(text.Span, PolicyKind.Identity).Statements)
        {
            bool denies = statement.Effect == PolicyEffect.Deny;
            if (Array.Find(statement.Conditions, condition => WasLax(condition, denies)) is { } lax)
                return $"The condition key {lax.Key} had no value in {statement} of {name}.";
            if (denies && DeniesSomeDeletions(statement))
                return $"DeleteObjects ignored {statement} of {name} in buckets without a policy.";
        }

        return null;
    }

    // Without a value, a condition gave more if it made an Allow apply, or kept a Deny from applying.
    private static bool WasLax(ConditionAt condition, bool denies)
        => condition.Condition.HoldsWithoutValue != denies
            && Array.Exists(KeysWithoutValue, key => condition.Key.Name.StartsWith(key, StringComparison.Ordinal));

    // A batch was decided for the empty key, which only BUCKET/* fits.
    private static bool DeniesSomeDeletions(PolicyStatement statement)
        => statement.Actions.Not != Array.Exists(statement.Actions.Items, item => item.Pattern.Matches("s3:deleteobject", null))
            && statement.Resources is { Not: false } resources
            && Array.Exists(resources.Items, item => item.Text.Split('/', 2) is [_, not "*"]);
}
