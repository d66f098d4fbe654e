using Amazon.Runtime;
using Amazon.Runtime.Internal;
using Amazon.S3;
using Amazon.S3.Internal;

namespace Predastore.Cluster.Tests.Harness;

/// <summary>Sends each request once until the test has injected a fault, because a retry would hide a server error.</summary>
internal sealed class StrictS3Client(AWSCredentials credentials, AmazonS3Config config, Func<bool> mayRetry)
    : AmazonS3Client(credentials, config)
{
    protected override void CustomizeRuntimePipeline(RuntimePipeline pipeline)
    {
        base.CustomizeRuntimePipeline(pipeline);
        pipeline.ReplaceHandler<RetryHandler>(new RetryHandler(new Policy(Config, mayRetry)));
    }

    private sealed class Policy(IClientConfig config, Func<bool> mayRetry) : AmazonS3StandardRetryPolicy(config)
    {
        public override bool RetryLimitReached(IExecutionContext executionContext)
            => !mayRetry() || base.RetryLimitReached(executionContext);
    }
}
