using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin.Exposure;
using Predastore.Http.Admin.Rewind;
using Predastore.Http.Auth;
using Predastore.Http.Iam;
using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Requests;
using Predastore.Http.Requests.Rights;
using Predastore.Http.Settings;

namespace Predastore.Http.Console;

/// <summary>What the page asks besides S3 and IAM: <c>POST /_/console/ask/NAME</c>, signed by any key. No question changes anything.</summary>
internal sealed class ConsoleQuestions(Gate gate)
{
    /// <summary>Everything below it is a question.</summary>
    public const string Prefix = "/_/console/ask/";

    private const int BodyBytesMax = 128 << 10;
    private const int ActionsMax = 64;
    private const int BucketsMax = 100;
    private const int NameLengthMax = 2048;

    /// <summary>Answers a question.</summary>
    /// <exception cref="S3Exception">The signature or the question is not valid.</exception>
    public async Task HandleAsync(HttpContext http, RawTarget target)
    {
        CancellationToken cancel = http.RequestAborted;
        byte[] body = await BodyAsync(http, BodyBytesMax);
        if (target.Path[Prefix.Length..] == "key")
        {
            await WriteAsync(new KeyAnswer(await NamedKeys.FindAsync(gate, http, target, body)), ConsoleJson.Default.KeyAnswer);
            return;
        }

        bool isSecure = http.Request.IsHttps;
        AccessKey? stored = await gate.Identities.ReadCallerAsync(target, http.Request.Headers, cancel);
        AccessKey key = gate.Authenticator.AuthenticateApi("s3", http.Request.Method, target, http.Request.Headers, body, stored);
        PolicyPrincipal caller = key.Principal;
        var facts = new CallFacts(http, gate);
        ConsoleJson json = ConsoleJson.Default;
        await (target.Path[Prefix.Length..] switch
        {
            "caller" => WriteAsync(Describe(key, facts), json.ConsoleCaller),
            "restore" => WriteAsync(
                await RestoreAsync(caller, facts, Read(body, json.RestoreQuestion), cancel), json.RestoreAnswer),
            "refused" => WriteAsync(
                await RefusedAsync(caller, isSecure, facts, Read(body, json.RightsQuestion), cancel), json.StringArray),
            "folders" => WriteAsync(await FoldersAsync(caller, isSecure, Read(body, json.FoldersQuestion).Bucket, cancel), json.StringArray),
            "alias" => WriteAsync(await AliasAsync(caller, isSecure, Read(body, json.AliasQuestion), cancel), json.AliasAnswer),
            "policy" => WriteAsync(Check(Read(body, json.PolicyQuestion)), json.PolicyProblemArray),
            "public" => WriteAsync(await PublicAsync(caller, Read(body, json.PublicQuestion).Buckets, cancel), json.StringArray),
            "exposure" => WriteAsync(
                await new VisibleExposure(gate, caller, http).OfAsync(Read(body, json.ExposureQuestion), cancel),
                json.ExposureAnswerArray),
            _ => throw S3Error.InvalidRequest.Because(
                "There is no such console query. "
                + "Valid queries: caller, key, refused, folders, alias, policy, public, exposure, restore."),
        });

        Task WriteAsync<T>(T answer, JsonTypeInfo<T> form) => http.Response.WriteAsJsonAsync(answer, form, cancellationToken: cancel);
    }

    /// <summary>The body of a POST.</summary>
    /// <exception cref="S3Exception">It is none, or too large.</exception>
    public static async Task<byte[]> BodyAsync(HttpContext http, int bytesMax)
    {
        if (!HttpMethods.IsPost(http.Request.Method) || http.Request.ContentLength is not (> 0 and long length) || length > bytesMax)
            throw S3Error.InvalidRequest.Because($"A console query must be a POST with 1 to {bytesMax} bytes of JSON.");
        byte[] body = new byte[length];
        await http.Request.Body.ReadExactlyAsync(body, http.RequestAborted);
        return body;
    }

    private ConsoleCaller Describe(AccessKey key, IRequestKeys facts)
    {
        PolicyPrincipal caller = key.Principal;
        return new ConsoleCaller(
            caller.Arn, caller.Account, caller.UserName, AdminRights.IsRootKey(key),
            caller.Directory?.Login ?? caller.UserName ?? caller.Arn.Split(':', '/')[^1],
            [.. AdminRoutes.All.Select(route => route.Key).Where(route => AdminRights.AllowsRoute(key, route, facts))],
            AdminRights.MayRestoreSome(key), [.. gate.CorsOf(null).SelectMany(rule => rule.Origins)]);
    }

    private async Task<RestoreAnswer> RestoreAsync(
        PolicyPrincipal caller, IRequestKeys facts, RestoreQuestion asked, CancellationToken cancel)
    {
        if (asked.Prefix.Length > NameLengthMax)
            throw S3Error.InvalidRequest.Because($"The prefix of a console query has at most {NameLengthMax} characters.");
        return await FindAsync(asked.Bucket, cancel) is { } row
            && new TeamRights(caller, facts, row, gate.Rules.Of(row)) is { MayRestore: true } team
            ? new RestoreAnswer(MayRestore: true, team.Refusal(new StartRestore { Prefix = asked.Prefix }))
            : new RestoreAnswer(MayRestore: false);
    }

    private async Task<string[]> PublicAsync(PolicyPrincipal caller, IReadOnlyList<string> names, CancellationToken cancel)
    {
        if (names.Count > BucketsMax)
            throw S3Error.InvalidRequest.Because($"A console query can list at most {BucketsMax} buckets.");
        BucketRow?[] rows = await Task.WhenAll(names.Select(name => FindAsync(name ?? "", cancel)));
        return [.. rows.OfType<BucketRow>().Where(row => row.Owner == caller.Account && IsPublic(row, gate.Rules.Of(row))).Select(row => row.Name)];

        static bool IsPublic(BucketRow row, BucketRules rules) => rules is { Policy.IsPublic: true, PublicAccess.RestrictsBuckets: false }
            || (rules is { HasNoLists: false, PublicAccess.IgnoresAcls: false } && AclRights.IsPublic(AccessLists.Of(row)));
    }

    private async Task<BucketRow?> FindAsync(string bucket, CancellationToken cancel) => ResourceName.IsValidBucket(bucket)
        ? (await AclScanner.QueryAsync(gate, new Query { GetBucket = new GetBucket { Name = bucket } }, cancel)).Bucket
        : null;

    private async Task<string[]> RefusedAsync(
        PolicyPrincipal caller, bool isSecure, IRequestKeys facts, RightsQuestion asked, CancellationToken cancel)
    {
        if (asked.Actions.Count > ActionsMax || asked.Actions.Append(asked.Resource).Any(name => name is not { Length: > 0 and <= NameLengthMax }))
            throw S3Error.InvalidRequest.Because($"A console query must have a resource and at most {ActionsMax} actions, "
                + $"each of 1 to {NameLengthMax} characters.");
        string bucket = asked.Resource.StartsWith(S3Arn.Prefix, StringComparison.Ordinal) ? asked.Resource[S3Arn.Prefix.Length..].Split('/')[0] : "";
        OwnRights rights = await RightsAsync(caller, isSecure, bucket, cancel);
        return [.. asked.Actions.Where(action => rights.IsRefused(action, asked.Resource, asked.IsPrefix)
            && !(asked.Resource == caller.Arn && OwnKeys.Allows(caller, action, facts)))];
    }

    private async Task<string[]> FoldersAsync(PolicyPrincipal caller, bool isSecure, string bucket, CancellationToken cancel)
        => (await RightsAsync(caller, isSecure, bucket, cancel)).Folders(bucket);

    // The alias grants nothing. The page cannot build it, because that of a long name has the ID of the bucket.
    private async Task<AliasAnswer> AliasAsync(
        PolicyPrincipal caller, bool isSecure, AliasQuestion asked, CancellationToken cancel)
    {
        if (await FindAsync(asked.Bucket, cancel) is not { } row || row.Owner != caller.Account)
            return new(Alias: null);
        var rights = new OwnRights(caller, (row, gate.Rules.Of(row)), isSecure);
        bool isRefused = rights.IsRefused(RewindAction.Read, S3Arn.Bucket(row.Name), isPrefix: false)
            && rights.IsRefused(RewindAction.Read, S3Arn.Object(row.Name, ""), isPrefix: true);
        return new(isRefused ? null : RewindAlias.Format(row.Name, row.Id, isDeleted: false, asked.At.ToUnixTimeSeconds()));
    }

    private async Task<OwnRights> RightsAsync(PolicyPrincipal caller, bool isSecure, string bucket, CancellationToken cancel)
    {
        BucketRow? row = await FindAsync(bucket, cancel);
        return new OwnRights(caller, row is null ? null : (row, gate.Rules.Of(row)), isSecure);
    }

    private static PolicyProblem[] Check(PolicyQuestion asked)
    {
        try
        {
            var document = PolicyDocument.Parse(Encoding.UTF8.GetBytes(asked.Text), asked.Bucket is null ? PolicyKind.Identity : PolicyKind.Bucket);
            if (asked.Bucket is not null)
                PolicyRules.CheckBucketPolicy(document, asked.Bucket, BucketSettings.Actions);
            else
                PolicyRules.CheckIdentityPolicy(document);
            return [.. PolicyRules.FindIdle(document, BucketSettings.Actions)
                .Select(remark => new PolicyProblem(remark.Place.Line, remark.Place.Column, remark.Text, IsError: false))];
        }
        catch (PolicyException error)
        {
            return [new PolicyProblem(error.Place.Line, error.Place.Column, error.Reason, IsError: true)];
        }
    }

    /// <exception cref="S3Exception">The body has another form.</exception>
    public static T Read<T>(byte[] body, JsonTypeInfo<T> form)
    {
        try
        {
            return JsonSerializer.Deserialize(body, form) ?? throw new JsonException("It is null.");
        }
        catch (JsonException error)
        {
            throw S3Error.InvalidRequest.Because($"The body is not valid for this query: {error.Message}");
        }
    }
}
