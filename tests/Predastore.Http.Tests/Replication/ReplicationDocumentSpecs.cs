using System.Security;
using System.Text;
using CsCheck;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;
using Predastore.Testing;
using static Predastore.Http.Tests.Replication.Documents;

namespace Predastore.Http.Tests.Replication;

/// <summary>What a ReplicationConfiguration means, and what it may not say.</summary>
public sealed class ReplicationDocumentSpecs
{
    private const string Markers = "<DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>";
    private const string NoMarkers = "<DeleteMarkerReplication><Status>Disabled</Status></DeleteMarkerReplication>";
    private const string Tag = "<Tag><Key>k</Key><Value>v</Value></Tag>";

    public static TheoryData<string, string, string> Refused => new()
    {
        { Of(), "MalformedXML", "DeleteBucketReplication" },
        { Of(Rule(to: "arn:aws:s3:::copies")), "InvalidArgument", "arn:aws:s3:::REMOTE/BUCKET" },
        { Of(Rule(to: "arn:minio:replication::id/copies")), "InvalidArgument", "s3d admin remote set" },
        { Of(Rule(to: Copies + "/folder")), "InvalidArgument", "REMOTE/BUCKET" },
        { Of("<Rule><Status>Enabled</Status></Rule>"), "MalformedXML", "needs a Destination" },
        { Of(Rule(status: "On")), "MalformedXML", "Enabled or Disabled" },
        { Of(Rule("<Prefix/><Filter/>")), "MalformedXML", "Prefix and Filter" },
        { Of(Rule("<Filter/>")), "InvalidRequest", "needs DeleteMarkerReplication" },
        { Of(Rule($"<Filter>{Tag}</Filter>{Markers}")), "InvalidRequest", "has no tags" },
        { Of(Rule($"<Filter><And>{Tag}{Tag}</And></Filter>{NoMarkers}")), "InvalidTag", "same key" },
        { Of(Rule("<Filter><Prefix>a</Prefix><And><Prefix>b</Prefix></And></Filter>")), "MalformedXML", "outside And" },
        { Of(Rule("<Filter><ObjectSizeLessThan>1</ObjectSizeLessThan></Filter>")), "MalformedXML", "ObjectSizeLessThan" },
        { Of(Rule($"<Prefix>{new string('é', 513)}</Prefix>")), "InvalidArgument", "1024 bytes" },
        { Of(Rule("<Prefix>&#xD800;</Prefix>")), "MalformedXML", "column" },
        { Of(Rule("<Priority>-1</Priority>")), "InvalidArgument", "Priority" },
        { Of(Rule("<Prefix>a</Prefix>"), Rule("<Prefix>ab</Prefix>")), "InvalidRequest", "Rule 2: An object can match both" },
        { Of(Rule("<ID>x</ID>"), Rule("<ID>x</ID>", Copies + "2")), "InvalidArgument", "the ID of rule 1" },
        { Of(Rule(Criteria("ReplicaModifications", "Enabled"))), "NotImplemented", "is one-way" },
        { Of(Rule(Criteria("SseKmsEncryptedObjects", "Disabled"))), "NotImplemented", "always replicated" },
        { Of(Rule(there: Status("ReplicationTime", "Enabled"))), "NotImplemented", "Replication Time Control is not supported" },
        { Of(Rule(there: "<Metrics><Status>Enabled</Status><EventThreshold/></Metrics>")), "NotImplemented", "EventThreshold" },
        { Of(Rule(there: "<Account>222222222222</Account>")), "NotImplemented", "Leave it out" },
        { Of(Rule(there: "<StorageClass>WARM</StorageClass>")), "InvalidStorageClass", "STANDARD_IA" },
        { Of([.. Enumerable.Range(0, 29).Select(at => Rule(to: Copies + at))]), "InvalidArgument", "28 targets" },
        { Of([.. Enumerable.Range(100, 800).Select(at => Rule($"<Prefix>{at}</Prefix>"))]), "EntityTooLarge", "fewer rules" },
    };

    [Theory]
    [MemberData(nameof(Refused), DisableDiscoveryEnumeration = true)]
    public void Document_should_be_refused_with_what_to_do(string document, string code, string words)
    {
        S3Error error = Assert.Throws<S3Exception>(() => Update(document)).Error;
        Assert.Equal(code, error.Code);
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("<Prefix/>", true, true)]
    [InlineData("<Prefix/>" + NoMarkers, false, false)]
    [InlineData("<Filter/>" + Markers, true, true)]
    [InlineData("<Filter/>" + NoMarkers, false, false)]
    [InlineData("<Filter/><DeleteReplication><Status>Disabled</Status></DeleteReplication>" + Markers, true, false)]
    [InlineData("<Filter/><DeleteReplication><Status>Enabled</Status></DeleteReplication>" + NoMarkers, false, true)]
    [InlineData("<Filter><Prefix/><And/><Tag/></Filter><DeleteReplication><Status/></DeleteReplication>" + Markers, true, true)]
    public void Deletions_should_follow_the_markers_unless_the_rule_says_otherwise(string parts, bool markers, bool deletes)
        => Assert.Equal(
            new ReplicationFilter { Markers = markers, Deletes = deletes }, Update(Of(Rule(parts))).Links.Items[0].Rules[0]);

    [Fact]
    public void Rule_should_carry_what_it_says_of_the_replicas_and_accept_what_holds_anyway()
    {
        string parts = $"<Filter><And><Prefix>p/</Prefix>{Tag}</And></Filter>{NoMarkers}"
            + Status("ExistingObjectReplication", "Enabled") + Criteria("SseKmsEncryptedObjects", "Enabled");
        string there = "<StorageClass>GLACIER</StorageClass><AccessControlTranslation><Owner>Destination</Owner>"
            + "</AccessControlTranslation><EncryptionConfiguration><ReplicaKmsKeyID>alias/far</ReplicaKmsKeyID>"
            + "</EncryptionConfiguration>" + Status("Metrics", "Enabled") + Status("ReplicationTime", "Disabled");
        var rule = new ReplicationFilter { Prefix = "p/", Existing = true, StorageClass = "GLACIER", KmsKey = "alias/far" };
        rule.Tags.Add(new Pair { Name = "k", Value = "v" });

        Assert.Equal(
            new BucketLink { Remote = "dr", Target = "copies", Rules = { rule } },
            Assert.Single(Update(Of(Rule(parts, there: there))).Links.Items));
    }

    [Fact]
    public void Object_should_get_the_enabled_rule_with_the_highest_priority_for_each_destination()
    {
        string[] prefixes = ["", "a", "a/", "a/b", " ", "<&", "b"], classes = [.. StorageClasses.All];
        Gen.Int.Seeded().Sample(seed =>
        {
            var random = new Random(seed);
            var rules = Enumerable.Range(0, random.Next(1, classes.Length + 1)).Select(at => (
                Prefix: prefixes[random.Next(prefixes.Length)], Tagged: random.Next(3) == 0, Enabled: random.Next(4) > 0,
                Target: $"copies{random.Next(2)}", Priority: (random.Next(20) * 10) + at, Class: classes[at])).ToArray();
            UpdateBucket update = Update(Of([.. rules.Select(rule => Rule(
                $"<Priority>{rule.Priority}</Priority>{NoMarkers}<Filter><And><Prefix>{SecurityElement.Escape(rule.Prefix)}"
                + $"</Prefix>{(rule.Tagged ? Tag : "")}</And></Filter>",
                $"arn:aws:s3:::dr/{rule.Target}", $"<StorageClass>{rule.Class}</StorageClass>",
                rule.Enabled ? "Enabled" : "Disabled"))]));
            var version = new VersionRow { Key = prefixes[random.Next(prefixes.Length)] + "x" };
            version.Tags.Add(new Pair { Name = "k", Value = random.Next(2) == 0 ? "v" : "w" });

            Assert.Equal(rules.Select(rule => rule.Target).Distinct(), update.Links.Items.Select(stream => stream.Target));
            Assert.All(update.Links.Items, stream => Assert.Equal(
                rules.Where(rule => rule.Enabled && rule.Target == stream.Target && (!rule.Tagged || version.Tags[0].Value == "v")
                        && version.Key.StartsWith(rule.Prefix, StringComparison.Ordinal))
                    .OrderBy(rule => rule.Priority).LastOrDefault().Class,
                stream.RuleOf(version)?.StorageClass));
            Assert.Equal(update, ReplicationDocument.Read(update.PutDocuments["replication"].Memory).ToUpdate());
        });
    }

    private static string Criteria(string element, string status)
        => $"<SourceSelectionCriteria>{Status(element, status)}</SourceSelectionCriteria>";

    private static UpdateBucket Update(string document) => ReplicationDocument.Read(Encoding.UTF8.GetBytes(document)).ToUpdate();
}
