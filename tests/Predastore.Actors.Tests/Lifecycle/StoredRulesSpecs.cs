using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Xunit;

namespace Predastore.Actors.Tests.Lifecycle;

/// <summary>Documents that version 0.2.0 took, each with the rule that it made of them.</summary>
public sealed class StoredRulesSpecs
{
    private const long Later = 30 * 86_400_000L;

    [Theory]
    [InlineData("<Filter/>", "", "kept tall tmp/old")]
    [InlineData("<Filter><Prefix>t</Prefix></Filter>", "t", "tall tmp/old")]
    [InlineData("<Filter><Prefix/><And><Prefix>tmp/</Prefix></And></Filter>", "", "tmp/old")]
    [InlineData("<Filter><Prefix>tmp/</Prefix><And><Prefix>t</Prefix></And></Filter>", "tmp/", "tmp/old")]
    [InlineData("<Prefix/><Prefix>tmp/</Prefix>", "", "tmp/old")]
    [InlineData("<Filter><Prefix>k</Prefix><And><Prefix>tmp/</Prefix></And></Filter>", "k", "")]
    [InlineData("<Filter/><Filter><Prefix>tmp/</Prefix></Filter>", "", "")]
    [InlineData("<Filter>tmp/</Filter>", "", "")]
    [InlineData("<Filter Prefix='tmp/'/>", "", "")]
    [InlineData("<Filter><Prefix><Value>tmp/</Value></Prefix></Filter>", "", "")]
    [InlineData("<Status>Disabled</Status>", "", "")]
    [InlineData("<Expiration><Days>365</Days></Expiration>", "", "")]
    public void Rule_should_delete_only_what_every_reading_deletes(string more, string storedPrefix, string deleted)
    {
        var rule = new LifecycleRule { Enabled = true, Prefix = storedPrefix, ExpireDays = 1 };
        LifecycleRules rules = Read(rule, "<Expiration><Days>1</Days></Expiration>" + more, out IReadOnlyList<int> unclear);

        IEnumerable<string> expired = ((string[])["kept", "tall", "tmp/old"]).Where(key => LifecycleDecider.Decide(
            rules, new FoundVersion(new VersionRow { Key = key }, 0, 0, false), LifecycleClock.Real, Later)
                .Step == LifecycleStep.Expire);
        Assert.Equal(deleted, string.Join(' ', expired));
        Assert.Equal(deleted.Length == 0 ? [1] : [], unclear);
    }

    [Theory]
    [InlineData("<ExpiredObjectAllVersions>true</ExpiredObjectAllVersions>", true)]
    [InlineData("<Prefix>tmp/</Prefix>", false)]
    public void Unread_element_of_an_action_should_stop_the_rule_if_it_may_be_a_condition(string element, bool isEnabled)
    {
        var rule = new LifecycleRule { Enabled = true, ExpireDays = 1 };
        Assert.Equal(isEnabled, Read(rule, $"<Expiration><Days>1</Days>{element}</Expiration>", out _).Rules[0].Enabled);
    }

    [Fact]
    public void Rule_with_a_size_should_abort_no_upload()
    {
        LifecycleRules rules = Read(
            new LifecycleRule { Enabled = true, SizeAbove = 9, AbortDays = 1 },
            "<Filter><ObjectSizeGreaterThan>9</ObjectSizeGreaterThan></Filter>"
            + "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation></AbortIncompleteMultipartUpload>",
            out IReadOnlyList<int> unclear);

        Assert.False(LifecycleDecider.Aborts(rules, new UploadRow { Key = "k" }, LifecycleClock.Real, Later));
        Assert.Equal([1], unclear);
    }

    private static LifecycleRules Read(LifecycleRule rule, string elements, out IReadOnlyList<int> unclear)
    {
        var bucket = new BucketRow();
        bucket.Documents[LifecycleOf.RulesDocument] = new LifecycleRules { Rules = { rule } }.ToByteString();
        bucket.Documents[LifecycleOf.ClientDocument] = ByteString.CopyFromUtf8(
            $"<LifecycleConfiguration>\n  <Rule><Status>Enabled</Status>{elements}</Rule>\n</LifecycleConfiguration>");
        return LifecycleOf.Rules(bucket, out unclear)!;
    }
}
