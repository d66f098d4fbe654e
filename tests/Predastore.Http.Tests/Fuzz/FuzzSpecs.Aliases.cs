using Predastore.Actors.Metadata;

namespace Predastore.Http.Tests.Fuzz;

/// <content>The names of bucket aliases.</content>
public sealed partial class FuzzSpecs
{
    [Theory]
    [InlineData("photos-20270131t120000z-s3alias")]
    [InlineData("1f4-20270131t120000z-id-s3alias")]
    public void Alias_should_name_one_bucket_and_the_time_that_it_shows(string valid) => Fuzz(
        Inputs(valid, ["a", "0", "ffffffffffffffff", "-00010101t000000z", "-99991231t235959z", "-id", "-s3alias"]),
        input => input.Length,
        input =>
        {
            if (!RewindAlias.TryParse(input, out RewindPoint? point))
                return;
            Assert.NotEqual(point.Bucket.Length > 0, point.BucketId > 0);
            string time = RewindAlias.Format("", 0, isDeleted: false, point.Second)[..^RewindAlias.Suffix.Length];
            Assert.Contains(time, input, StringComparison.OrdinalIgnoreCase);
        });
}
