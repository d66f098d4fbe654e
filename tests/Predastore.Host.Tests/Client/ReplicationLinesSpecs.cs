using Predastore.Host.Commands.Admin.Replication;
using Predastore.Http.Admin.Replication;
using Xunit;

namespace Predastore.Host.Tests.Client;

/// <summary>What <c>s3d admin replication</c> prints.</summary>
public sealed class ReplicationLinesSpecs
{
    private static readonly DateTimeOffset Noon = new(2027, 1, 5, 12, 0, 0, 999, TimeSpan.Zero);

    private static readonly UnsentVersion Refused = new(
        "photos", "a\nb", "null", false, Noon, new ReplicationFault("quota", "It is\u001b[2J full.", "Raise it."));

    private static readonly OutgoingReplication Photos = new("photos", "dr", "copy", "failing")
    {
        Buckets = 1,
        CompleteUntil = Noon,
        LagSeconds = 400,
        Waiting = 3,
        WaitingBytes = 2048,
        Failed = 2,
        Failures = [Refused],
        Compared = new ReplicationComparison(Noon, Noon, true, 1, 1500, 2, 1, 0),
    };

    [Fact]
    public void Status_should_promise_no_later_time_than_it_knows_and_keep_foreign_text_in_its_line()
    {
        var to = new StringWriter { NewLine = "\n" };
        var site = new OutgoingReplication(null, "b", null, "listing") { Site = true, Buckets = 10_000 };
        var incoming = new IncomingReplication("in", "paris", "out", false, 1, Noon, 7200, Noon);

        ReplicationLines.Status(to, new([site, Photos], [incoming], ["Look."]) { Site = new("primary", 3, "b", null) });

        Assert.Equal(
            """
            Role of this site: primary, in epoch 3. The other site is b.
              The standby has no recovery point now. See 's3d admin site status'.
            Replication of 10,000 buckets to the standby site b: listing
              Sent so far: 0 versions with 0 B.
            Replication of photos to dr/copy: failing
              Everything acknowledged before 2027-01-05 12:00:00 UTC is replicated. The lag is 6 minutes.
              Waiting: 3 versions with 2.0 KiB. Of these, 2 failed and will be retried.
                photos/a\u000Ab, version null: quota: It is\u001B[2J full.
                and 1 more
              What to do about 'quota': Raise it.
              Sent so far: 0 versions with 0 B.
              The last deep comparison ended at 2027-01-05 12:00:00 UTC: 1,500 versions compared, 2 resent, 1 difference left.
            Replication from paris/out into in
              Everything that the source acknowledged before 2027-01-05 12:00:00 UTC has arrived. That was 2 hours ago.
              Last contact with the source: 2027-01-05 12:00:00 UTC.
            ! Look.

            """,
            to.ToString());
    }

    [Fact]
    public void Status_should_call_the_other_bucket_the_target()
    {
        var to = new StringWriter();

        ReplicationLines.Status(to, new([Photos with { Kept = 2, Degraded = 1 }], [], []));

        Assert.Contains("The target has declined 2 deletions.", to.ToString());
        Assert.DoesNotContain("destination", to.ToString());
    }

    [Fact]
    public void Status_should_say_what_a_comparison_has_skipped_and_that_it_verified_nothing()
    {
        var to = new StringWriter { NewLine = "\n" };
        var check = new ReplicationComparison(Noon, Noon, false, 1, 0, 0, 0, 0)
        {
            Skipped = new(2, 1500, 0, 0, 1, 0, 0),
            Unverified = 1,
        };

        ReplicationLines.Status(to, new([Photos with { Compared = check }], [], []));

        Assert.EndsWith(
            """
              It skipped 1,503 versions: 2 not covered by a rule; 1,500 older than the rule; 1 with SSE-C.
              Not verified: it compared no version of 1 non-empty bucket.

            """,
            to.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Removal_should_name_what_has_not_arrived()
    {
        var to = new StringWriter { NewLine = "\n" };

        ReplicationLines.Removed(to, new([Photos], [Refused with { Key = "k", Deletion = true, Error = null }]));

        Assert.Equal(
            """
            photos is no longer replicated to dr/copy. Existing replicas are kept.
              Everything acknowledged before 2027-01-05 12:00:00 UTC is replicated.
              Not sent: 3 versions with 2.0 KiB.
            These versions were not replicated:
              photos/k, deletion of version null
              and 2 more

            """,
            to.ToString());
    }
}
