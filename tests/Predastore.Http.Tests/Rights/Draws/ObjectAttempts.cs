using System.Globalization;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;
using Predastore.Http.Tests.Wire;
using Fact = (string Key, string Value);

namespace Predastore.Http.Tests.Rights.Draws;

/// <summary>Requests about objects. Some have headers that their operation ignores: those must satisfy no condition.</summary>
internal sealed class ObjectAttempts(Scene scene, DrawnCaller caller, DrawnPolicies draw)
{
    private readonly StoredObject _stored = draw.Of([.. scene.Objects]);
    private readonly bool _namesVersion = draw.Sometimes(30);
    private readonly string _new = $"{draw.Of("ben", caller.Folder)}/new";

    private (string, string)[] Decoys => draw.Sometimes(30)
        ? [("x-amz-tagging", "class=open"), ("x-amz-object-lock-legal-hold", "OFF"), ("x-amz-object-lock-mode", "COMPLIANCE")]
        : [];

    private string Version => _namesVersion ? $"&versionId={_stored.VersionId}" : "";

    private string Source => $"{scene.Bucket}/{_stored.Key}";

    private (string, string) CopyHeader => (Routes.CopySource, $"/{Source}{Version.Replace('&', '?')}");

    public async Task<Attempt> MakeAsync(Route route) => route.Operation switch
    {
        S3Operation.GetObject or S3Operation.HeadObject => draw.Sometimes(20) ? Miss(route.Method) : Read(route.Method),
        S3Operation.GetObjectAttributes => new Attempt(
            scene.Call("GET", _stored.Key, $"attributes{Version}", "", ("x-amz-object-attributes", "ETag")),
            new Effect([OnStored("Get", ""), OnStored("Get", "Attributes")])),
        S3Operation.GetObjectTagging => Ask(route, OnStored("Get", "Tagging")),
        S3Operation.GetObjectAcl => Ask(route, OnStored("Get", "Acl")),
        S3Operation.GetObjectRetention => Ask(route, new Need("s3:GetObjectRetention", Arn(_stored.Key))),
        S3Operation.GetObjectLegalHold => Ask(route, new Need("s3:GetObjectLegalHold", Arn(_stored.Key))),
        S3Operation.DeleteObjectTagging => Change(route, "", OnStored("Delete", "Tagging"), Decoys),
        S3Operation.PutObjectAcl
            => Change(route, "", OnStored("Put", "Acl", ("s3:x-amz-acl", "public-read")), ("x-amz-acl", "public-read")),
        S3Operation.PutObjectTagging => SetTags(route, draw.Of("open", "secret")),
        S3Operation.PutObjectRetention => SetRetention(route, Retention()),
        S3Operation.PutObjectLegalHold => await SetHoldAsync(route, draw.Of("ON", "OFF")),
        S3Operation.DeleteObject => await DeleteAsync(),
        S3Operation.RenameObject => Rename(),
        S3Operation.DeleteObjects => DeleteBatch(),
        S3Operation.PutObject or S3Operation.PostObject or S3Operation.CopyObject or S3Operation.CreateMultipartUpload
            => Write(route.Operation),
        S3Operation.ObjectSubresource => Missing(route),
        _ => await ContinueAsync(route),
    };

    private static Fact[] TagFacts(string value) => [("s3:RequestObjectTag/class", value), ("s3:RequestObjectTagKeys", "class")];

    private string Arn(string key) => $"arn:aws:s3:::{scene.Bucket}/{key}";

    private Need OnStored(string verb, string what, params Fact[] said) => On(_stored, _namesVersion, verb, what, said);

    private Need On(StoredObject stored, bool namesVersion, string verb, string what, params Fact[] said) => new(
        $"s3:{verb}Object{(namesVersion ? "Version" : "")}{what}", Arn(stored.Key),
        namesVersion ? [.. said, ("s3:VersionId", stored.VersionId)] : said)
    {
        StoredClass = stored.Class,
    };

    private Attempt Ask(Route route, Need need)
        => new(scene.Call("GET", _stored.Key, route.Subresource + Version), new Effect([need]));

    private Attempt Change(Route route, string document, Need need, params (string, string)[] headers)
        => new(scene.Call(route.Method, _stored.Key, route.Subresource + Version, document, headers),
            new Effect([need], _stored.Key));

    // AWS has no action for most of these routes, so the server names it.
    private Attempt Missing(Route route) => new(
        scene.Call(route.Method, _new, route.Subresource, "", route.Header is { } header ? [(header, "0")] : []),
        new Effect([new Need(RouteRights.Of(route)[0].Action, Arn(_new))]));

    private Attempt Read(string method) => new(
        scene.Call(method, _stored.Key, Version),
        new Effect([OnStored("Get", "")]),
        new Effect([OnStored("Get", ""), OnStored("Get", "Tagging")]) { IsShown = answer
            => answer.Headers.ContainsKey("x-amz-tagging-count") },
        new Effect([OnStored("Get", ""), new Need("s3:GetObjectLegalHold", Arn(_stored.Key))])
        {
            IsShown = answer => answer.Headers.ContainsKey("x-amz-object-lock-legal-hold"),
        });

    // Only who may list a key learns that it is missing.
    private Attempt Miss(string method) => new(
        scene.Call(method, _new, ""),
        new Effect([new Need("s3:GetObject", Arn(_new)),
            new Need("s3:ListBucket", $"arn:aws:s3:::{scene.Bucket}", ("s3:prefix", _new))])
        {
            IsDue = verdicts => verdicts is [not Verdict.Denied, Verdict.Allowed],
        });

    private Attempt SetTags(Route route, string value)
    {
        string document = Scene.Tagging(value)
            .Replace("</TagSet>", "<Tag><Key>more</Key><Value/></Tag></TagSet>", StringComparison.Ordinal);
        return Change(route, document, OnStored("Put", "Tagging", TagFacts(value)), Decoys);
    }

    private (string Mode, string Until, Fact[] Facts) Retention()
    {
        (string mode, int days) = (draw.Of("GOVERNANCE", "COMPLIANCE"), draw.Of(3, 30));
        string until = DateTime.UtcNow.AddDays(days).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        return (mode, until, [("s3:object-lock-mode", mode), ("s3:object-lock-remaining-retention-days", $"{days}")]);
    }

    private Attempt SetRetention(Route route, (string Mode, string Until, Fact[] Facts) retention) => Change(
        route, $"<Retention><Mode>{retention.Mode}</Mode><RetainUntilDate>{retention.Until}</RetainUntilDate></Retention>",
        new Need("s3:PutObjectRetention", Arn(_stored.Key), retention.Facts), Decoys);

    private async Task<Attempt> SetHoldAsync(Route route, string status)
    {
        if (status == "OFF")
            await scene.AsOwnerAsync(scene.Call("PUT", _stored.Key, "legal-hold", "<LegalHold><Status>ON</Status></LegalHold>"));
        return Change(
            route, $"<LegalHold><Status>{status}</Status></LegalHold>",
            new Need("s3:PutObjectLegalHold", Arn(_stored.Key), ("s3:object-lock-legal-hold", status)), Decoys);
    }

    private async Task<Attempt> DeleteAsync()
    {
        if (!_namesVersion)
        {
            bool matches = draw.Sometimes(40);
            return new Attempt(
                scene.Call("DELETE", _stored.Key, "", "", matches ? [("If-Match", _stored.ETag)] : []),
                new Effect([OnStored("Delete", "", matches ? [("s3:if-match", _stored.ETag)] : [])], _stored.Key));
        }

        if (draw.Sometimes(50))
            return new Attempt(scene.Call("DELETE", _stored.Key, Version), new Effect([OnStored("Delete", "")], _stored.Key));
        await scene.AsOwnerAsync(SetRetention(
            new Route(RouteScope.Object, "PUT", "retention", default), Retention() with { Mode = "GOVERNANCE" }).Call);
        return new Attempt(
            scene.Call("DELETE", _stored.Key, Version, "", [("x-amz-bypass-governance-retention", "true"), .. Decoys]),
            new Effect([OnStored("Delete", ""), new Need("s3:BypassGovernanceRetention", Arn(_stored.Key))], _stored.Key));
    }

    private Attempt Rename()
    {
        Fact[] tags = TagFacts(_stored.Class);
        Need[] needs =
        [
            new("s3:PutObject", Arn(_new),
                [.. tags, ("s3:x-amz-copy-source", Source), ("s3:x-amz-server-side-encryption", "AES256")]),
            new("s3:PutObjectTagging", Arn(_new), tags),
            On(_stored, false, "Get", ""), On(_stored, false, "Get", "Tagging"), On(_stored, false, "Delete", ""),
        ];
        return new Attempt(
            scene.Call("PUT", _new, "renameObject", "", (RenameSource.Header, Source)), new Effect(needs, _stored.Key, _new));
    }

    private Attempt DeleteBatch()
    {
        var items = scene.Objects.Select(
            stored => (Stored: stored, NamesVersion: draw.Sometimes(30), Matches: draw.Sometimes(40))).ToArray();
        string document = string.Concat(items.Select(item => $"<Object><Key>{item.Stored.Key}</Key>"
            + (item.NamesVersion ? $"<VersionId>{item.Stored.VersionId}</VersionId>" : item.Matches
                ? $"<ETag>{item.Stored.ETag}</ETag>" : "") + "</Object>"));
        return new Attempt(
            scene.Call("POST", "", "delete", $"<Delete>{document}</Delete>", draw.Sometimes(30) ? [("If-Match", "*")] : []),
            [.. items.Select(item => new Effect(
                [On(item.Stored, item.NamesVersion, "Delete", "",
                    item is { Matches: true, NamesVersion: false } ? [("s3:if-match", item.Stored.ETag)] : [])],
                item.Stored.Key)
            {
                IsShown = answer => answer.Body.Contains($"<Deleted><Key>{item.Stored.Key}</Key>", StringComparison.Ordinal),
            })]);
    }

    // Headers of a new object, the facts that they give s3:PutObject, and the rights that they need besides.
    private (List<(string, string)> Headers, List<Fact> Facts, List<Need> Needs) Describe(bool withTags = true)
    {
        (List<(string, string)> Headers, List<Fact> Facts, List<Need> Needs) described = ([], [], []);
        if (withTags && draw.Of("", "open", "secret") is { Length: > 0 } tag)
            Add("s3:PutObjectTagging", TagFacts(tag), ("x-amz-tagging", $"class={tag}"));
        if (draw.Sometimes(25) && Retention() is var (mode, until, facts))
            Add("s3:PutObjectRetention", facts, ("x-amz-object-lock-mode", mode), ("x-amz-object-lock-retain-until-date", until));
        if (draw.Of("", "", "", "ON", "OFF") is { Length: > 0 } hold)
            Add("s3:PutObjectLegalHold", [("s3:object-lock-legal-hold", hold)], ("x-amz-object-lock-legal-hold", hold));

        // An object that another account writes is its own, and so is its list.
        if (caller.IsOwn && draw.Sometimes(25))
            Add("s3:PutObjectAcl", [("s3:x-amz-acl", "public-read")], ("x-amz-acl", "public-read"));
        if (draw.Sometimes(50))
            Add(null, [("s3:x-amz-server-side-encryption", "AES256")], ("x-amz-server-side-encryption", "AES256"));
        return described;

        void Add(string? action, Fact[] said, params (string, string)[] headers)
        {
            described.Headers.AddRange(headers);
            described.Facts.AddRange(said);
            if (action is not null)
                described.Needs.Add(new Need(action, Arn(_new), said));
        }
    }

    private Attempt Write(S3Operation operation)
    {
        bool copiesTags = operation == S3Operation.CopyObject && draw.Sometimes(60);
        (List<(string, string)> headers, List<Fact> facts, List<Need> needs) = Describe(withTags: !copiesTags);
        if (operation == S3Operation.CopyObject)
        {
            headers.AddRange(CopyHeader, copiesTags ? ("x-amz-tagging", "class=open") : ("x-amz-tagging-directive", "REPLACE"));
            facts.AddRange([("s3:x-amz-copy-source", Source), .. copiesTags ? TagFacts(_stored.Class) : []]);
            needs.Add(OnStored("Get", ""));
            if (copiesTags)
                needs.AddRange(OnStored("Get", "Tagging"), new Need("s3:PutObjectTagging", Arn(_new), TagFacts(_stored.Class)));
        }

        var effect = new Effect(
            [new Need("s3:PutObject", Arn(_new), [.. facts]), .. needs],
            operation == S3Operation.CreateMultipartUpload ? Scene.OfUploads : _new);
        return operation switch
        {
            S3Operation.PostObject => new Attempt(scene.Call("POST", "", ""), effect) { Form = [("key", _new), .. headers] },
            S3Operation.CreateMultipartUpload => new Attempt(scene.Call("POST", _new, "uploads", "", [.. headers]), effect),
            _ => new Attempt(scene.Call("PUT", _new, "", operation == S3Operation.PutObject ? "y" : "", [.. headers]), effect),
        };
    }

    private async Task<Attempt> ContinueAsync(Route route)
    {
        (List<(string, string)> headers, List<Fact> facts, _) = Describe();
        string upload = "uploadId="
            + (await scene.AsOwnerAsync(scene.Call("POST", _new, "uploads", "", [.. headers]))).Element("UploadId");
        RawAnswer part = await scene.AsOwnerAsync(scene.Call("PUT", _new, $"{upload}&partNumber=1", "y") with { Headers = [] });
        string parts = $"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{part.Headers["ETag"]}</ETag></Part></CompleteMultipartUpload>";
        var put = new Need("s3:PutObject", Arn(_new), [.. facts]);
        return route.Operation switch
        {
            S3Operation.UploadPart => new(scene.Call("PUT", _new, $"{upload}&partNumber=2", "z") with { Headers = Decoys },
                new Effect([put], Scene.OfUploads)),
            S3Operation.UploadPartCopy => new(
                scene.Call("PUT", _new, $"{upload}&partNumber=2", "", [CopyHeader, .. Decoys]),
                new Effect([put with { Said = [.. facts, ("s3:x-amz-copy-source", Source)] }, OnStored("Get", "")],
                    Scene.OfUploads)),
            S3Operation.CompleteMultipartUpload => new(
                scene.Call("POST", _new, upload, parts) with { Headers = Decoys }, new Effect([put], Scene.OfUploads, _new)),
            S3Operation.AbortMultipartUpload => new(
                scene.Call("DELETE", _new, upload),
                new Effect([new Need("s3:AbortMultipartUpload", Arn(_new))], Scene.OfUploads)),
            S3Operation.ListParts
                => new(scene.Call("GET", _new, upload), new Effect([new Need("s3:ListMultipartUploadParts", Arn(_new))])),
            _ => throw new NotSupportedException($"No request is drawn for {route}. Add one."),
        };
    }
}
