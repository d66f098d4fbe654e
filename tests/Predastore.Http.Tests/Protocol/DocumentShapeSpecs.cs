using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Http.Tests.Members;
using Predastore.Http.Tests.Wire;

namespace Predastore.Http.Tests.Protocol;

/// <summary>No document of a request may have anything that the server passes over.</summary>
public sealed class DocumentShapeSpecs(MemberCalls calls, DoorFixture fixture) : IClassFixture<MemberCalls>,
    IClassFixture<DoorFixture>
{
    private static readonly Dictionary<string, XmlShape> Shapes = DocumentShapes.All.Values
        .Union(BucketSettings.All.Select(setting => setting.Shape).OfType<XmlShape>()).ToDictionary(shape => shape.Name);

    public static TheoryData<string> Roots => [.. Shapes.Keys];

    public static TheoryData<string> OperationsWithDocuments
        => [.. MemberTable.Operations.Where(operation => operation.Asks.Any(IsElement)).Select(operation => operation.Name)];

    [Theory]
    [MemberData(nameof(Roots))]
    public void Every_element_should_refuse_what_it_does_not_know(string root)
    {
        var places = new List<(XmlShape Shape, XElement Element)>();
        XElement whole = Build(Shapes[root]);
        Assert.Equal(root, Parse().Name);
        foreach ((XmlShape shape, XElement element) in places)
        {
            Refused(new XElement("Unheard"), $"{shape.Name} cannot have the element Unheard");
            element.SetAttributeValue("Unheard", "x");
            Assert.Contains("attribute Unheard", Assert.Throws<S3Exception>(Parse).Message, StringComparison.Ordinal);
            element.RemoveAttributes();
            if (shape.Children is not null)
                Refused(new XText("tmp/"), $"{shape.Name} cannot have text");
            foreach (XmlShape single in shape.Children?.Where(child => !child.Repeats) ?? [])
                Refused(new XElement(single.Name), $"{shape.Name} has the element {single.Name} twice");

            void Refused(XNode more, string words)
            {
                element.Add(more);
                Assert.Contains(words, Assert.Throws<S3Exception>(Parse).Message, StringComparison.Ordinal);
                element.LastNode!.Remove();
            }
        }

        XmlNode Parse() => XmlNode.Parse(Encoding.UTF8.GetBytes(whole.ToString()), Shapes[root]);

        XElement Build(XmlShape shape)
        {
            var element = new XElement(shape.Name, shape.Children?.Select(Build));
            if (shape.Advice is null)
                places.Add((shape, element));
            return element;
        }
    }

    [Theory]
    [MemberData(nameof(OperationsWithDocuments))]
    public async Task Operation_should_know_the_elements_of_the_model_and_refuse_others(string name)
    {
        // The model lists the tags of And with one level too many.
        string[][] paths =
        [
            .. MemberTable.Operations.Single(one => one.Name == name).Asks.Where(IsElement)
                .Select(path => path.Replace("/Tag/Tag/", "/Tag/", StringComparison.Ordinal).Split('/')),
        ];
        string root = paths[0][0];
        Assert.All(paths, path => Assert.NotNull(path.Skip(1).Aggregate<string, XmlShape?>(
            Shapes[root], (shape, child) => shape?.Children?.SingleOrDefault(known => known.Name == child))));

        S3Call call = (await calls.MakeAsync(name)).Call;
        (string, string)[] headers = [.. call.Headers.Where(
            header => header.Name.ToLowerInvariant() is not ("content-md5" or "x-amz-acl"))];
        RawAnswer answer = await SendAsync(call with { Headers = headers }, $"<{root}>\n <Unheard/></{root}>");

        Assert.Equal(400, answer.Status);
        Assert.Contains($"Line 2, column 3: {root} cannot have the element Unheard", answer.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<ExcludedPrefixes><Prefix>tmp/*</Prefix></ExcludedPrefixes>", 501)]
    [InlineData("<ExcludeFolders>true</ExcludeFolders>", 501)]
    [InlineData("<ExcludeFolders>false</ExcludeFolders>", 200)]
    [InlineData("<MfaDelete>Off</MfaDelete>", 400)]
    public async Task Versioning_should_take_no_setting_that_it_would_drop(string element, int status)
        => Assert.Equal(status, (await SetVersioningAsync(DoorFixture.Bucket, element)).Status);

    [Fact]
    public async Task Mfa_delete_should_show_once_it_was_set()
    {
        await fixture.Door.Call("PUT", "/mfa").SendAsync();
        foreach ((string element, string shown) in new[] { ("", ""), ("<MfaDelete>Disabled</MfaDelete>", "Disabled"),
            ("", "Disabled") })
        {
            await SetVersioningAsync("mfa", element);
            Assert.Equal(shown,
                (await (fixture.Door.Call("GET", "/mfa") with { Query = ["versioning"] }).SendAsync()).Element("MfaDelete"));
        }
    }

    [Fact]
    public void Stored_settings_with_unknown_elements_should_still_hold()
    {
        var bucket = new BucketRow();
        Store(BucketSettings.Website.Document, "WebsiteConfiguration",
            "<IndexDocument><Suffix>i</Suffix></IndexDocument><RoutingRules/>");
        Store(BucketSettings.Logging.Document, "BucketLoggingStatus",
            "<LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix/></LoggingEnabled>");
        Store(BucketSettings.Encryption.Document, "ServerSideEncryptionConfiguration",
            "<Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>aws:kms</SSEAlgorithm></ApplyServerSideEncryptionByDefault></Rule>");

        var rules = BucketRules.Read(bucket);
        Assert.Equal(("i", "logs", "aws/s3"), (rules.Website?.Index, rules.Logging?.Bucket, rules.Encryption?.KeyId));

        void Store(string name, string root, string elements)
            => bucket.Documents[name] = ByteString.CopyFromUtf8($"<{root}>{elements}<Unheard/></{root}>");
    }

    [Fact]
    public async Task Control_characters_in_tags_should_be_refused_and_stored_ones_should_stay_readable()
    {
        S3Call tagging = fixture.Door.Call("PUT", "/" + DoorFixture.Bucket) with { Query = ["tagging"] };
        RawAnswer put = await SendAsync(
            tagging, "<Tagging><TagSet><Tag><Key>a</Key><Value>&#27;</Value></Tag></TagSet></Tagging>");
        Assert.Equal("InvalidTag", put.Code);

        var update = new UpdateBucket { Name = DoorFixture.Bucket, SetTags = true,
            Tags = { new Pair { Name = "a", Value = "b\u001b" } } };
        await fixture.Door.Store.ExecuteAsync(new Command { UpdateBucket = update }, CancellationToken.None);
        Assert.Equal("ab\uFFFD", XDocument.Parse((await (tagging with { Method = "GET" }).SendAsync()).Body).Root!.Value);
    }

    private static bool IsElement(string member) => member.Contains('/') && !member.EndsWith(':');

    private static Task<RawAnswer> SendAsync(S3Call call, string document)
    {
        byte[] body = Encoding.UTF8.GetBytes(document);
        return (call with { Body = body,
            Headers = [.. call.Headers, ("Content-MD5", Convert.ToBase64String(MD5.HashData(body)))] })
            .SendAsync();
    }

    private Task<RawAnswer> SetVersioningAsync(string bucket, string element) => SendAsync(
        fixture.Door.Call("PUT", "/" + bucket) with { Query = ["versioning"] },
        $"<VersioningConfiguration><Status>Enabled</Status>{element}</VersioningConfiguration>");
}
