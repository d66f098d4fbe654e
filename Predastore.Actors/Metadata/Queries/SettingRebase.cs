using Google.Protobuf;
using Google.Protobuf.Collections;
using static Predastore.Actors.Metadata.Apply.RowRules;

namespace Predastore.Actors.Metadata.Queries;

/// <summary>
/// A rejoin takes what only the primary allows for a restriction of the former primary. It may instead be a change of the primary
/// since the failover. So each part that the former primary has left as it was then, the <b>base</b>, gets the primary's value
/// before the two are compared. Pure.
/// </summary>
internal static class SettingRebase
{
    /// <summary>The former primary's setting with the primary's changes.</summary>
    public static Setting Of(Setting theirs, Setting basis, Setting ours)
    {
        Setting result = theirs.Clone();
        if (theirs.Gone || ours.Gone)
            return result;
        if (result.Identity is { } identity)
            Rebase(identity, basis.Identity, ours.Identity);
        if (result.Bucket is { } bucket && Equals(bucket.Uid, basis.Bucket.Uid) && Equals(bucket.Uid, ours.Bucket.Uid))
            Rebase(bucket, basis.Bucket, ours.Bucket);
        return result;
    }

    private static void Rebase(IdentityRow row, IdentityRow basis, IdentityRow ours)
    {
        row.Inactive = Pick(row.Inactive, basis.Inactive, ours.Inactive);
        row.ExpiresMs = Pick(row.ExpiresMs, basis.ExpiresMs, ours.ExpiresMs);
        row.Document = Pick(row.Document, basis.Document, ours.Document);
        row.Boundary = Pick(row.Boundary, basis.Boundary, ours.Boundary);
        row.Ldap = Pick(row.Ldap, basis.Ldap, ours.Ldap);
        Rebase(row.Policies, basis.Policies, ours.Policies);
        Rebase(row.Groups, basis.Groups, ours.Groups);
        Rebase(row.Audiences, basis.Audiences, ours.Audiences);
        Rebase(row.Documents, basis.Documents, ours.Documents);
        Assign(row.Inline, row.Inline.Concat(ours.Inline).Select(one => one.Name).Distinct()
            .Select(name => Pick(Named(row, name), Named(basis, name), Named(ours, name))).OfType<NamedPolicy>().ToList());
        if (row.DefaultVersion == basis.DefaultVersion && row.Versions.Equals(basis.Versions))
        {
            row.DefaultVersion = ours.DefaultVersion;
            Assign(row.Versions, ours.Versions);
        }

        static NamedPolicy? Named(IdentityRow holder, string name) => holder.Inline.FirstOrDefault(one => one.Name == name);
    }

    private static void Rebase(BucketRow row, BucketRow basis, BucketRow ours)
    {
        (row.Acl, row.Grants) = Pick((row.Acl, row.Grants), (basis.Acl, basis.Grants), (ours.Acl, ours.Grants));
        row.Notifications = Pick(row.Notifications, basis.Notifications, ours.Notifications);
        Assign(row.Links, Pick(row.Links, basis.Links, ours.Links).ToList());
        Rebase(row.Documents, basis.Documents, ours.Documents);
    }

    private static void Rebase(RepeatedField<string> items, RepeatedField<string> basis, RepeatedField<string> ours)
        => Assign(items, items.Except(basis.Except(ours)).Union(ours.Except(basis)).ToList());

    private static void Rebase(
        MapField<string, ByteString> documents, MapField<string, ByteString> basis, MapField<string, ByteString> ours)
    {
        foreach (string name in documents.Keys.Union(ours.Keys).ToList())
        {
            if (Pick(documents.GetValueOrDefault(name), basis.GetValueOrDefault(name), ours.GetValueOrDefault(name)) is { } text)
                documents[name] = text;
            else
                documents.Remove(name);
        }
    }

    private static T Pick<T>(T theirs, T basis, T ours) => EqualityComparer<T>.Default.Equals(theirs, basis) ? ours : theirs;
}
