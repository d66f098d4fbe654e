using System.Globalization;
using System.Xml.Linq;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Predastore.Actors.Metadata;
using Predastore.Actors.Objects;
using Predastore.Http.Iam;
using Predastore.Http.Identity;
using Predastore.Http.Requests;
using Predastore.Http.Settings;

namespace Predastore.Http.Admin.Users;

/// <summary>What administrators of the cluster do with limits of requests.</summary>
internal static class LimitActions
{
    /// <summary>Less would leave clients without a byte for longer than they wait.</summary>
    private const ulong BytesMin = 1_000_000;

    /// <summary>Those that are not about one account.</summary>
    public static readonly IReadOnlyDictionary<string, IamAction> OfCluster = new Dictionary<string, IamAction>
    {
        ["ListRequestLimits"] = ListAsync,
        ["SetAccountLimits"] = async call =>
        {
            string id = call.Needed("AccountId");
            call.Target = $"account {id}";
            IdentityRow settings = await AccountActions.SettingsAsync(call, id);
            Set(settings.Documents, Read(call));
            call.Put(settings);
            return [];
        },
        ["SetBucketLimits"] = SetBucketAsync,
    };

    /// <summary>Those of users.</summary>
    public static readonly IReadOnlyDictionary<string, IamAction> OfUsers = new Dictionary<string, IamAction>
    {
        ["SetUserLimits"] = async call =>
        {
            IdentityRow user = await call.FindAsync(IdentityType.IdentityUser, call.Needed("UserName"));
            Set(user.Documents, Read(call));
            call.Put(user);
            return [];
        },
    };

    private static async Task<object?[]> SetBucketAsync(IamCall call)
    {
        string name = call.Needed("BucketName");
        call.Target = $"bucket {name}";
        RequestLimits limits = Read(call);
        QueryResult found = await call.Gate.Store.QueryAsync(new Query { GetBucket = new GetBucket { Name = name } }, call.Cancel);
        if (found.Bucket is not { } bucket)
            throw IamError.NoSuchEntity($"The bucket {name}");
        var update = new UpdateBucket { Name = name, BucketId = bucket.Id };
        if (LimitsOf.AreNone(limits))
            update.DeleteDocuments.Add(LimitsOf.Document);
        else
            update.PutDocuments.Add(LimitsOf.Document, limits.ToByteString());
        CommandResult result = await call.Gate.Store.ExecuteAsync(new Command { UpdateBucket = update }, call.Cancel);
        StoreResults.Require(result.Code, result.Message);
        return [];
    }

    private static async Task<object?[]> ListAsync(IamCall call)
    {
        var found = new List<object?[]>();
        HashSet<string> accounts = [.. call.Gate.Identities.File.Accounts.Select(account => account.Id)];
        await foreach (IdentityRow account in List("", IdentityType.IdentityAccount))
            accounts.Add(account.Id);
        await foreach (IdentityRow settings in List("", IdentityType.IdentitySettings))
            Add("account", settings.Id, settings.Documents);
        foreach (string account in accounts.Order(StringComparer.Ordinal))
        {
            await foreach (IdentityRow user in List(account, IdentityType.IdentityUser))
                Add("user", $"{user.Name} of {account}", user.Documents);
        }

        var buckets = new Query { ListBuckets = new() { Limit = 1000 } };
        await foreach (BucketRow bucket in call.Gate.Store.PagesAsync(buckets, call.Cancel).SelectMany(page => page.Buckets))
            Add("bucket", bucket.Name, bucket.Documents);
        return [IamXml.List("Limits", found, limit => limit)];

        IAsyncEnumerable<IdentityRow> List(string account, IdentityType kind)
            => call.Gate.Store.ListIdentitiesAsync(new ListIdentities { Account = account, Kind = kind }, call.Cancel);

        void Add(string kind, string name, MapField<string, ByteString> documents)
        {
            if (LimitsOf.Find(documents) is { } limits)
                found.Add([new XElement("Kind", kind), new XElement("Name", name), Number("Requests", limits.Requests), Number("Bytes", limits.Bytes)]);
        }
    }

    private static XElement Number(string name, ulong value) => new(name, value == 0 ? "" : value.ToString(CultureInfo.InvariantCulture));

    private static void Set(MapField<string, ByteString> documents, RequestLimits limits)
    {
        if (LimitsOf.AreNone(limits))
            documents.Remove(LimitsOf.Document);
        else
            documents[LimitsOf.Document] = limits.ToByteString();
    }

    private static RequestLimits Read(IamCall call)
    {
        var limits = new RequestLimits
        {
            Requests = Read(call, "Requests", ByteSizes.ParseCount), Bytes = Read(call, "Bytes", ByteSizes.Parse),
        };
        return limits.Bytes is 0 or >= BytesMin ? limits : throw IamError.Invalid(
            $"Bytes must be at least {BytesMin} per second: clients time out on slower transfers.");
    }

    private static ulong Read(IamCall call, string parameter, Func<string, ulong?> parse)
        => call[parameter] is not { } text ? 0
            : parse(text) ?? throw IamError.Invalid($"{parameter} must be a positive number, such as 500, 20K or 100M.");
}
