using Google.Protobuf;
using Predastore.Actors.Metadata;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Tests.Settings;

/// <summary>What must hold for every row of the table of bucket settings.</summary>
public sealed class BucketSettingsSpecs
{
    // A new document gets the level of the release that brings it. With a lower one, older gates would ignore the setting.
    private static readonly Dictionary<string, uint> Listed = new()
    {
        ["cors"] = 2,
        ["encryption"] = 2,
        ["lifecycle"] = 2,
        ["logging"] = 2,
        ["ownershipControls"] = 2,
        ["policy"] = 2,
        ["publicAccessBlock"] = 2,
        ["replication"] = 3,
        ["website"] = 2,
    };

    [Fact]
    public void Documents_should_have_the_listed_levels()
        => Assert.Equal(Listed.OrderBy(pair => pair.Key), BucketSettings.Levels.OrderBy(pair => pair.Key));

    [Fact]
    public void Command_should_need_the_level_of_the_row_and_get_none_without_a_row()
    {
        static Command Put(string name)
            => new() { UpdateBucket = new UpdateBucket { PutDocuments = { [name] = ByteString.Empty } } };

        Assert.All(Listed, listed => Assert.Equal(listed.Value, CommandLevel.Of(Put(listed.Key), BucketSettings.Levels)));
        Assert.Throws<ArgumentException>(() => CommandLevel.Of(Put("unheard"), BucketSettings.Levels));
    }

    [Fact]
    public void Setting_should_be_refused_below_its_level()
        => Assert.All(BucketSettings.All.Where(setting => setting.Document.Length > 0), setting =>
        {
            uint level = Listed[setting.Document];
            setting.RequireLevel(level);
            Assert.Equal(501, Assert.Throws<S3Exception>(() => setting.RequireLevel(level - 1)).Error.Status);
        });

    [Fact]
    public void Unreadable_documents_should_allow_least()
    {
        var bucket = new BucketRow();
        foreach (string name in (string[])["cors", "encryption", "logging", "ownershipControls", "publicAccessBlock", "website"])
            bucket.Documents[name] = ByteString.CopyFromUtf8("<Unheard/>");

        var rules = BucketRules.Read(bucket);

        Assert.Equal(
            (PublicAccess.Blocked, ObjectOwnership.BucketOwnerEnforced, true, 0, null, null),
            (rules.PublicAccess, rules.Ownership, rules.Encryption!.BlocksCustomerKeys, rules.Cors.Count, rules.Website,
                rules.Logging));
    }

    [Fact]
    public void Block_of_an_account_should_not_change_the_cached_rules_of_its_buckets()
    {
        Assert.Equal(PublicAccess.Blocked, BucketRules.None.With(PublicAccess.Blocked).PublicAccess);
        Assert.Equal(default, BucketRules.None.PublicAccess);
    }
}
