using System.Text;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Requests.Rights;

/// <summary>Changes of a bucket's policy, for every door to them.</summary>
internal static class BucketPolicies
{
    /// <summary>The change that sets a policy, if it does what it says.</summary>
    /// <param name="accounts">Who exists.</param>
    /// <param name="store">The store.</param>
    /// <param name="rules">What its settings and its account's say.</param>
    /// <param name="bucket">The bucket.</param>
    /// <param name="text">The policy, kept byte for byte.</param>
    /// <param name="locksOutRoot">See <see cref="AccessTarget.LocksOutRoot"/>.</param>
    /// <param name="cancel">Ends the wait.</param>
    /// <exception cref="S3Exception">MalformedPolicy; AccessDenied if the policy is public and the bucket blocks that.</exception>
    public static async Task<UpdateBucket> PutAsync(
        Identities accounts, IObjectStore store, RuleCache rules, BucketRow bucket, byte[] text, bool locksOutRoot, CancellationToken cancel)
    {
        PolicyDocument policy = Read(text, bucket.Name);
        if (PublicPolicy.Find(policy) is not null && rules.Of(bucket).PublicAccess.BlocksPolicy)
            throw S3Error.AccessDenied.Because($"The policy makes {bucket.Name} public, and BlockPublicPolicy of the bucket is on.");
        (PrincipalIds ids, string? missing) = await PolicyPrincipals.FindAsync(store, policy, bucket.Owner, cancel);

        // Accounts of other clusters may be named. A user or role of this one must exist.
        if (missing is not null && Arns.TryParse(missing, out _, out string account, out _) && accounts.FindAccount(account) is not null)
            throw S3Error.MalformedPolicy.Because($"Invalid principal in policy: {missing} does not exist.");
        UpdateBucket update = Remove(bucket);
        Set(BucketRules.PolicyDocument, ByteString.CopyFrom(text));
        if (locksOutRoot)
            Set(BucketRules.LockOutDocument, ByteString.Empty);
        if (ids.Items.Count > 0)
            Set(BucketRules.PrincipalsDocument, ids.ToByteString());
        return update;

        void Set(string name, ByteString document)
        {
            update.DeleteDocuments.Remove(name);
            update.PutDocuments.Add(name, document);
        }
    }

    /// <summary>The policy of a bucket as it reads now (see <see cref="PolicyPrincipals.Show"/>); null if it has none.</summary>
    public static async Task<byte[]?> ShowAsync(IObjectStore store, BucketRow bucket, CancellationToken cancel)
    {
        if (!bucket.Documents.TryGetValue(BucketRules.PolicyDocument, out ByteString? text))
            return null;
        if (AnonymousPolicy.OfOldDefault(bucket.Name, text.ToStringUtf8()) is { } editable)
            return Encoding.UTF8.GetBytes(editable);
        PrincipalIds? ids = bucket.Documents.TryGetValue(BucketRules.PrincipalsDocument, out ByteString? saved)
            ? PrincipalIds.Parser.ParseFrom(saved)
            : null;
        Dictionary<string, string> arns = await PolicyPrincipals.ArnsAsync(store, [ids], cancel);
        return PolicyPrincipals.Show(text.Span, ids, arns);
    }

    /// <summary>The text to store for one that is sent: see <see cref="AnonymousPolicy.AfterEdit"/>. Null for none.</summary>
    public static byte[]? AfterEdit(BucketRow bucket, byte[] sent)
    {
        if (!bucket.Documents.TryGetValue(BucketRules.PolicyDocument, out ByteString? stored))
            return sent;
        Read(sent, bucket.Name);
        string text = Encoding.UTF8.GetString(sent);
        string? completed = AnonymousPolicy.AfterEdit(stored.ToStringUtf8(), text);
        return completed == text ? sent : completed is null ? null : Encoding.UTF8.GetBytes(completed);
    }

    /// <summary>The change that removes the policy.</summary>
    public static UpdateBucket Remove(BucketRow bucket) => new()
    {
        Name = bucket.Name, BucketId = bucket.Id,
        DeleteDocuments = { BucketRules.PolicyDocument, BucketRules.LockOutDocument, BucketRules.PrincipalsDocument },
    };

    private static PolicyDocument Read(byte[] text, string bucket)
    {
        try
        {
            PolicyDocument document = PolicyDocument.Parse(text, PolicyKind.Bucket);
            PolicyRules.CheckBucketPolicy(document, bucket, BucketSettings.Actions);
            return document;
        }
        catch (PolicyException error)
        {
            throw new S3Exception(new S3Error(error.Code, error.Status, error.Message));
        }
    }
}
