using System.Collections.Frozen;
using System.Text;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Predastore.Actors.Metadata;
using Predastore.Actors.Metadata.Queries;
using Predastore.Http.Admin.Imports;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Policies;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;

namespace Predastore.Http.Admin.Users;

/// <summary>What administrators of the cluster can ask about identities and rights, in any account.</summary>
/// <param name="gate">The services of the node.</param>
/// <param name="firstAccount">The account that is meant if a request names none.</param>
public sealed class IdentityAdmin(Gate gate, string firstAccount)
{
    private static readonly FrozenDictionary<string, IamAction> AdminOnly = AccountActions.All.Concat(ShortActions.All)
        .Concat(EncryptionKeyActions.All).Concat(LimitActions.OfCluster).Concat(LimitActions.OfUsers)
        .Concat(AdministratorActions.All).ToFrozenDictionary(StringComparer.Ordinal);

    private readonly IamApi _api = new(gate);
    private readonly AdminRows _rows = new(gate, Feature.Identities, "identities");

    /// <summary>True if an import also creates the identities that were removed after an earlier import.</summary>
    internal bool RestoresRemoved { get; init; }

    /// <summary>The source whose changes an import follows; null for an archive.</summary>
    internal ImportOrigin? Origin { get; init; }

    /// <inheritdoc cref="IamCaller.StockPolicies"/>
    internal StockPolicySource? StockPolicies { get; init; }

    /// <summary>The actions that <c>identity/read</c> and <c>identity/change</c> accept besides those of the IAM API.</summary>
    public static IReadOnlyList<string> AdminOnlyActions => AdminOnly.Keys;

    /// <summary>The actions of the areas <c>identity</c>, <c>access</c> and <c>bucket</c>.</summary>
    public IEnumerable<AdminAction> Actions() =>
    [
        IdentityActions.Read.By((call, caller, cancel) => IdentityActions.IsReading(call.Action)
            ? CallAsync(call, caller, cancel)
            : throw new AdminException(AdminFault.Invalid, $"{call.Action} is not read-only: use identity/change.")),
        IdentityActions.Change.By(CallAsync),
        IdentityActions.Import.By(ImportAsync),
        IdentityActions.Audit.By(AuditAsync),
        IdentityActions.Explain.By(new AccessExplainer(gate, firstAccount).ExplainAsync),
        IdentityActions.BucketPolicy.By(PolicyAsync),
    ];

    private async Task<IdentityAnswer> CallAsync(IdentityCall asked, AdminCaller admin, CancellationToken cancel)
    {
        string route = AdminRoutes.OfIdentity(asked.Action);
        RouteAccess access = admin.IsRoot ? RouteAccess.Full : AdminRights.AccessTo(admin.Key, route, admin.Facts);
        if (access == RouteAccess.None && (AdminOnly.ContainsKey(asked.Action) || IamActions.All.ContainsKey(asked.Action)))
            admin.Require(route);
        string account = asked.Account ?? firstAccount;
        bool isOfAccounts = asked.Action is "CreateAccount" or "ListAccounts" or "DeleteAccount" or "SetPublicAccess"
            || EncryptionKeyActions.All.ContainsKey(asked.Action) || LimitActions.OfCluster.ContainsKey(asked.Action);
        IamCaller caller = CallerOf(admin, account) with
        {
            Account = isOfAccounts ? "" : account,
            StockPolicies = StockPolicies,
            RouteDenial = access == RouteAccess.Full ? null : () => AdminRights.DenialOf(admin.Key!, route, admin.Facts),
        };

        // What a removed account has left must be removable.
        if (!isOfAccounts && asked.Action is not ("RemoveKey" or "RemoveUser"))
            await _rows.RequireAccountAsync(account, cancel);
        bool isChange = AuditedCall.IsIamChange(asked.Action);
        object?[] content = await DenyingAsync(admin, AdminOnly.TryGetValue(asked.Action, out IamAction? own)
            ? _api.RunAsync(caller with { ExpectsChange = isChange }, asked.Action, asked.Parameters, own, cancel)
            : _api.RunAsync(caller, asked.Action, asked.Parameters, cancel));
        return new IdentityAnswer(IamXml.ToJson(new XElement("Result", content)) as JsonObject ?? []);
    }

    /// <summary>Imports any number of items, in batches.</summary>
    internal async Task<List<ImportResult>> ImportAllAsync(ImportRequest request, AdminCaller admin, CancellationToken cancel)
    {
        const int ItemsAtOnce = 100;
        List<ImportResult> results = [];
        foreach (ImportedItem[] items in request.Items.Chunk(ItemsAtOnce))
            results.AddRange((await ImportAsync(request with { Items = items }, admin, cancel)).Results);
        return results;
    }

    internal async Task<ImportAnswer> ImportAsync(ImportRequest asked, AdminCaller admin, CancellationToken cancel)
    {
        string account = asked.Account ?? firstAccount;
        await _rows.RequireAccountAsync(account, cancel);
        var import = new IdentityImport(
            _api, CallerOf(admin, account) with { CopiesPolicies = true }, asked.DryRun, asked.Replace,
            asked.Replace || RestoresRemoved, Origin);
        var buckets = new BucketImport(gate, account, asked.DryRun, asked.Replace);
        await _api.RequireLevelAsync(cancel);
        List<ImportResult> results =
            [.. await DenyingAsync(admin, import.RunAsync([.. asked.Items.Where(item => item is not ImportedBucket)], cancel))];
        foreach (ImportedBucket bucket in asked.Items.OfType<ImportedBucket>())
            results.AddRange(await buckets.RunAsync(bucket, cancel));
        return new ImportAnswer(results);
    }

    internal static IamCaller CallerOf(AdminCaller admin, string account)
        => new(PolicyPrincipal.Root(account), account, admin.Name, admin.From, admin.RequestId, admin.Facts)
        {
            Key = admin.Key,
            IsAuthorized = true,
            ManagesAdministrators = admin.Allows(AdminRoutes.ManageAdministrators),
        };

    private static async Task<T> DenyingAsync<T>(AdminCaller admin, Task<T> work)
    {
        try
        {
            return await work;
        }
        catch (IamError error) when (error.Status == (int)AdminFault.Denied && !admin.IsRoot)
        {
            throw new AdminException(AdminFault.Denied, error.Message);
        }
    }

    private async Task<AuditAnswer> AuditAsync(AuditQuestion asked, CancellationToken cancel)
    {
        var query = new ListAudit { Before = asked.Before, Limit = (uint)Math.Clamp(asked.Limit, 1, MetadataQueries.RowsMax) };
        QueryResult found = await gate.Store.QueryAsync(new Query { ListAudit = query }, cancel);
        AuditEntry[] entries = [.. found.Audit.Select(row => new AuditEntry(
            DateTimeOffset.FromUnixTimeMilliseconds(row.TimeMs), row.Account, row.Who, row.From, row.RequestId, row.Action,
            row.Target, row.Number))];

        // A replica of version 0.2.0 does not say whether older rows follow.
        bool hasMore = found.Truncated
            || (gate.Store.FeatureLevel < Feature.AuditKinds && entries is [.., { Number: > 1 }]);
        return new AuditAnswer(entries, hasMore && entries.Length == query.Limit ? entries[^1].Number : null);
    }

    // A policy can shut out everybody who could mend it.
    private async Task<BucketPolicyChange> PolicyAsync(BucketPolicyChange asked, CancellationToken cancel)
    {
        QueryResult found = await gate.Store.QueryAsync(
            new Query { GetBucket = new GetBucket { Name = asked.Bucket } }, cancel);
        if (found.Bucket is not { } bucket)
            throw new AdminException(AdminFault.NotFound, $"There is no bucket {asked.Bucket}.");
        if (asked.Policy is null)
        {
            byte[] text = await BucketPolicies.ShowAsync(gate.Store, bucket, cancel) ?? [];
            return asked with { Policy = Encoding.UTF8.GetString(text) };
        }

        await _api.RequireLevelAsync(cancel);
        UpdateBucket update = asked.Policy.Length == 0
            ? BucketPolicies.Remove(bucket)
            : await BucketPolicies.PutAsync(gate.Identities, gate.Store, gate.Rules, bucket,
                Encoding.UTF8.GetBytes(asked.Policy), locksOutRoot: false, cancel);
        string action = asked.Policy.Length == 0 ? "DeleteBucketPolicy" : "PutBucketPolicy";
        Command command = AdminAudit.Named(new Command { UpdateBucket = update }, action, $"bucket {bucket.Name}", bucket.Owner);
        CommandResult result = await gate.Store.ExecuteAsync(command, cancel);
        if (result.Code != ResultCode.ResultOk)
            throw new AdminException(AdminFault.Refused, $"The bucket policy was rejected: {result.Code} {result.Message}");
        return asked with { Warnings = [.. gate.Rules.Of(result.Bucket).Policy?.Warnings ?? []] };
    }
}
