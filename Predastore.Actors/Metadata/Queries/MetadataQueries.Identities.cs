using System.Text;
using Predastore.Actors.Metadata.Storage;
using Predastore.Shards.Disk;

namespace Predastore.Actors.Metadata.Queries;

/// <content>Identities and what was changed about them.</content>
public sealed partial class MetadataQueries
{
    /// <summary>Rows of one answer with references: what is left out would be a right, or a Deny.</summary>
    private const int ReferencesMax = 20_000;

    private static bool Refers(IdentityRow row, string id)
        => row.Owner == id || row.Boundary == id || row.Groups.Contains(id) || row.Policies.Contains(id);

    private QueryResult Answer(FindIdentities query)
    {
        var result = new QueryResult { IdentitiesChanged = _identities.Changed(query.Account) };
        foreach (IdentityName name in query.Names.Take(RowsMax))
            result.Identities.Add(_identities.Find(name) ?? new IdentityRow());
        if (!query.WithReferences)
            return result;

        // What was added refers to others again: a key to its user, the user to groups, the groups to policies.
        HashSet<string> known = [.. result.Identities.Select(row => row.Id)];
        for (int at = 0; at < result.Identities.Count && result.Identities.Count < ReferencesMax; at++)
        {
            IdentityRow row = result.Identities[at];
            Add(IdentityType.IdentityUser, row.Owner);
            Add(IdentityType.IdentityAccount, row.Account);
            Add(IdentityType.IdentityPolicy, row.Boundary);
            foreach (string group in row.Groups)
                Add(IdentityType.IdentityGroup, group);
            foreach (string policy in row.Policies)
                Add(IdentityType.IdentityPolicy, policy);
        }

        return result;

        void Add(IdentityType kind, string id)
        {
            if (id.Length > 0 && known.Add(id) && _identities.Find(kind, id) is { } row)
                result.Identities.Add(row);
        }
    }

    private QueryResult Answer(ListIdentities query)
    {
        var result = new QueryResult { IdentitiesChanged = _identities.Changed(query.Account) };
        int limit = Limit(query.Limit, RowsMax), scanned = 0;
        byte[] prefix = KeyOf(query.AllAccounts ? "" : query.Prefix);
        byte[] start = query.After.Length == 0 ? prefix : [.. KeyOf(query.After), 0];
        if (start.AsSpan().SequenceCompareTo(prefix) < 0)
            start = prefix;
        string last = "";
        long bytes = 0;
        using IKvCursor cursor = _view.CursorBefore(KeySchema.After(prefix));
        for (cursor.Seek(start); cursor.Valid && cursor.Key.StartsWith(prefix); cursor.Next())
        {
            if (result.Identities.Count == limit || bytes >= RowMemory.PageBytesMax || scanned++ == ScanMax)
            {
                (result.Truncated, result.NextAfter) = (true, last);
                break;
            }

            string id = Encoding.UTF8.GetString(query.AllAccounts ? cursor.Key[prefix.Length..] : cursor.Value);
            IdentityRow row = _identities.Find(query.Kind, id)!;
            last = query.AllAccounts ? row.Id : row.Folded;
            if (query.RefersTo.Length > 0 && !Refers(row, query.RefersTo))
                continue;
            result.Identities.Add(row);
            bytes += RowMemory.Of(row);
        }

        return result;

        byte[] KeyOf(string name) => query.AllAccounts
            ? KeySchema.Identity(query.Kind, name)
            :  KeySchema.IdentityByName(query.Account, query.Kind, name);
    }

    private QueryResult Answer(ListAudit query)
    {
        ulong before = query.Before == 0 ? ulong.MaxValue : query.Before;
        int limit = Limit(query.Limit, RowsMax);
        List<AuditRow> rows = [.. new AuditTables(_view).Before(before).Take(limit + 1)];
        return new QueryResult { Audit = { rows.Take(limit) }, Truncated = rows.Count > limit };
    }
}
