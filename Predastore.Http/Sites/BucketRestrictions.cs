using System.Xml.Linq;
using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Actors.Sites;
using Predastore.Http.Policies;
using Predastore.Http.PolicyRows;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Sites;

/// <summary>
/// <see cref="RejoinedSettings"/> for one bucket: the settings that give access, and the rules that delete or send objects.
/// </summary>
/// <param name="ours">The bucket at the primary.</param>
/// <param name="theirs">The same bucket at the former primary.</param>
internal sealed class BucketRestrictions(BucketRow ours, BucketRow theirs)
{
    private const string Common = "only what both sites had.";

    private readonly UpdateBucket _update = new() { Name = ours.Name, BucketId = ours.Id, IfGeneration = ours.Generation };
    private readonly BucketRules _here = BucketRules.Read(ours);
    private readonly List<string> _done = [];

    /// <summary>Returns a sentence for each change.</summary>
    /// <exception cref="SiteException">The change was refused. The rejoin tries it again.</exception>
    public static async Task<List<string>> ApplyAsync(Gate gate, RejoinedSetting change, CancellationToken cancel)
    {
        BucketRow theirs = change.Setting.Bucket;
        var query = new Query { GetBucket = new GetBucket { Name = theirs.Name } };
        if ((await gate.Store.QueryAsync(query, cancel)).Bucket is not { } ours)
            return [];

        // The objects of a deleted bucket stay, because applications may have used them since. They need not be public for that.
        var restrictions = new BucketRestrictions(ours, theirs);
        if (!change.Setting.Gone && Equals(ours.Uid, theirs.Uid))
            restrictions.Compare();
        else if (ours.CreatedMs < change.FailoverMs)
            restrictions.Block(PublicAccess.Blocked);
        if (restrictions._done.Count == 0)
            return [];

        var audit = new AuditRow
        {
            Account = ours.Owner,
            Who = RejoinedSettings.Caller,
            Action = RejoinedSettings.Action,
            Target = $"bucket {ours.Name}",
        };
        CommandResult result =
            await gate.Store.ExecuteAsync(new Command { UpdateBucket = restrictions._update, Audit = audit }, cancel);
        return result.Code == ResultCode.ResultOk
            ? restrictions._done
            : throw new SiteException($"The primary cannot apply the restrictions of the bucket {ours.Name}: "
                + StoreResults.ErrorOf(result.Code, result.Message).Message);
    }

    private static ByteString DocumentOf(BucketRow bucket, string name)
        => bucket.Documents.GetValueOrDefault(name) ?? ByteString.Empty;

    private static PrincipalIds PrincipalsOf(BucketRow bucket)
        => PrincipalIds.Parser.ParseFrom(DocumentOf(bucket, BucketRules.PrincipalsDocument));

    private static List<XElement> RulesOf(XDocument? document) => [.. document?.Root!.Elements() ?? []];

    private static XDocument? XmlOf(BucketRow bucket, BucketSetting setting)
        => DocumentOf(bucket, setting.Document) is { IsEmpty: false } text ? StoredRules.Load(text.ToByteArray()) : null;

    private void Compare()
    {
        BucketRules there = BucketRules.Read(theirs);
        Block(there.PublicAccess);
        RestrictPolicy();
        RestrictLifecycle(_here.Lifecycle, there.Lifecycle);

        List<XElement> cors = RulesOf(XmlOf(theirs, BucketSettings.Cors));
        KeepRules(BucketSettings.Cors, (rule, _) => cors.Exists(other => XNode.DeepEquals(rule, other)));

        IReadOnlyList<Grant> grants = AccessLists.Of(ours);
        if (grants.Where(grant => grant.Account == ours.Owner || AccessLists.Of(theirs).Contains(grant)).ToList() is var common
            && common.Count < grants.Count)
        {
            if (common.SequenceEqual(AccessLists.Private(ours.Owner)))
                _update.Acl = "";
            else
                _update.Grants = new GrantList { Items = { common } };
            _done.Add($"Its ACL has {Common}");
        }

        if (there.HasNoLists && !_here.HasNoLists)
        {
            _update.PutDocuments[BucketSettings.Ownership.Document] = DocumentOf(theirs, BucketSettings.Ownership.Document);
            _done.Add("Its ACLs are turned off.");
        }

        if (ours.Notifications?.Rules is { } events && events.Except(theirs.Notifications?.Rules ?? []).Any())
        {
            _update.Notifications = new Notifications { Rules = { events.Intersect(theirs.Notifications?.Rules ?? []) } };
            _done.Add($"Its event rules have {Common}");
        }

        RestrictReplication();
    }

    private void Block(PublicAccess blocked)
    {
        PublicAccess own = _here.PublicAccess;
        if (own.Or(blocked) == own)
            return;
        _update.PutDocuments[PublicAccess.Document] = ByteString.CopyFrom(RightsDocuments.BytesOf(own.Or(blocked)));
        _done.Add("Its public access block is turned on.");
    }

    private void RestrictPolicy()
    {
        ByteString text = DocumentOf(ours, BucketRules.PolicyDocument);
        ByteString common = CommonPolicy.Of(text, DocumentOf(theirs, BucketRules.PolicyDocument), PolicyKind.Bucket);
        if (common == text)
            return;
        if (common.IsEmpty)
        {
            _update.DeleteDocuments.AddRange(BucketPolicies.Remove(ours).DeleteDocuments);
            _done.Add("Its policy is removed.");
            return;
        }

        // Nobody has written this text, so it must not keep the owner from changing it.
        _update.DeleteDocuments.Add(BucketRules.LockOutDocument);
        _update.PutDocuments[BucketRules.PolicyDocument] = common;
        if (PolicyPrincipals.Union(PrincipalsOf(ours), PrincipalsOf(theirs)) is { Items.Count: > 0 } ids)
            _update.PutDocuments[BucketRules.PrincipalsDocument] = ids.ToByteString();
        _done.Add("Its policy now allows only what it allowed at both sites.");
    }

    // Each PUT gives new IDs to rules that have none.
    private void RestrictLifecycle(LifecycleRules? here, LifecycleRules? there)
    {
        if (here is null)
            return;
        HashSet<LifecycleRule> others = [.. (there?.Rules ?? []).Select(rule => new LifecycleRule(rule) { Id = "" })];
        bool[] isKept = [.. here.Rules.Select(rule => others.Contains(new LifecycleRule(rule) { Id = "" }))];
        KeepRules(BucketSettings.Lifecycle, (_, index) => isKept[index]);
        if (!_update.PutDocuments.ContainsKey(BucketSettings.Lifecycle.Document))
            return;
        LifecycleRules kept = here.Clone();
        kept.Rules.Clear();
        kept.Rules.AddRange(here.Rules.Where((_, index) => isKept[index]));
        _update.PutDocuments[LifecycleOf.RulesDocument] = kept.ToByteString();
    }

    private void KeepRules(BucketSetting setting, Func<XElement, int, bool> isKept)
    {
        XDocument? document = XmlOf(ours, setting);
        List<XElement> rules = RulesOf(document), removed = [.. rules.Where((rule, index) => !isKept(rule, index))];
        if (removed.Count == 0)
            return;
        removed.Remove();
        if (removed.Count == rules.Count)
            setting.Remove(_update);
        else
            _update.PutDocuments[setting.Document] = ByteString.CopyFromUtf8(document!.ToString(SaveOptions.DisableFormatting));
        _done.Add($"Its {setting.Subresource} rules have {Common}");
    }

    private void RestrictReplication()
    {
        List<BucketLink> links = [.. ours.Links.Where(link => !link.Site)];
        List<BucketLink> ended = links.FindAll(link => !link.Rules.All(rule => theirs.Links
            .Where(other => (other.Remote, other.Target) == (link.Remote, link.Target)).SelectMany(other => other.Rules)
            .Any(other => rule.Prefix.StartsWith(other.Prefix, StringComparison.Ordinal) && other.Tags.All(rule.Tags.Contains))));
        if (ended.Count == 0)
            return;
        _update.Links = new BucketLinks { Items = { links.Except(ended) } };
        _done.AddRange(ended.Select(link => $"It no longer replicates to {link.Remote}/{link.Target}."));
    }
}
