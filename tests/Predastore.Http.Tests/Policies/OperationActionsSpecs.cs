using Predastore.Http.Policies;
using Predastore.Http.Protocol;
using Predastore.Http.Routing;

namespace Predastore.Http.Tests.Policies;

/// <summary>The tables of actions and operations fit each other and the routes.</summary>
public sealed class OperationActionsSpecs
{
    // They stand for several settings, whose own names are in the table, or need no right.
    private static readonly S3Operation[] WithoutRow =
    [
        S3Operation.None, S3Operation.BucketSetting, S3Operation.BucketSubresource, S3Operation.ObjectSubresource,
        S3Operation.Preflight,
    ];

    [Fact]
    public void Every_operation_should_need_a_right()
        => Assert.All(Enum.GetValues<S3Operation>().Except(WithoutRow), operation => Assert.NotEmpty(OperationActions.Of(operation.ToString())));

    [Fact]
    public void Every_right_should_be_an_action_on_that_resource()
    {
        foreach (string operation in OperationActions.All)
        {
            Assert.All(OperationActions.Of(operation), right =>
            {
                S3ResourceType expected = right.On switch { RightOn.Service => S3ResourceType.Service, RightOn.Bucket => S3ResourceType.Bucket, _ => S3ResourceType.Object };
                Assert.Equal(expected, S3Actions.Find(right.Action)?.Resource);
                Assert.Equal(expected, S3Actions.Find(right.ActionFor(hasVersionId: true))?.Resource);
            });
        }
    }

    [Theory]
    [InlineData("GetObject", false, "s3:GetObject")]
    [InlineData("GetObject", true, "s3:GetObjectVersion")]
    [InlineData("GetObjectAttributes", true, "s3:GetObjectVersion s3:GetObjectVersionAttributes")]
    [InlineData("UploadPartCopy", true, "s3:GetObjectVersion s3:PutObject")]
    [InlineData("DeleteBucketTagging", false, "s3:PutBucketTagging")]
    [InlineData("DeleteBucketPolicy", false, "s3:DeleteBucketPolicy")]
    [InlineData("HeadBucket", false, "s3:ListBucket")]
    public void Operation_should_need_what_AWS_says(string operation, bool version, string expected)
        => Assert.Equal(expected, string.Join(' ', RouteRights.Of(Routes.All.Single(route => route.Name == operation))
            .Where(right => right.When == RightWhen.Always).Select(right => right.ActionFor(version))));
}
