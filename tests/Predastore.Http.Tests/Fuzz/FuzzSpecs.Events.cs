using System.Buffers;
using System.Text;
using Predastore.Actors.Metadata;
using Predastore.Http.Admin;
using Predastore.Http.Admin.Events;
using Predastore.Http.Protocol;
using Predastore.Http.Settings;

namespace Predastore.Http.Tests.Fuzz;

/// <summary>What owners of buckets and operators write about events.</summary>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void Notifications_should_name_possible_targets_and_be_shown_or_be_refused() => Fuzz(
        Inputs("<NotificationConfiguration><QueueConfiguration><Id>all new pictures</Id><Queue>arn:aws:sqs:a:1:hook</Queue><Event>s3:ObjectCreated:*</Event><Filter><S3Key><FilterRule><Name>prefix</Name><Value>pictures/of/today/</Value></FilterRule></S3Key></Filter></QueueConfiguration></NotificationConfiguration>",
            ["<QueueConfiguration>", "</QueueConfiguration>", "<Event>s3:ObjectRemoved:*</Event>", "<Filter/>", "<Id/>", "suffix", "arn:minio:sqs::", ":", "*", "&#0;", "&#xD800;"]),
        input => input.Length * 2,
        input =>
        {
            Notifications read = NotificationDocument.Read(Encoding.UTF8.GetBytes(input));
            NotificationDocument.Write(new S3XmlWriter(new ArrayBufferWriter<byte>()), read);
            Assert.All(read.Rules, rule => Assert.True(TargetNames.IsValid(rule.Target) && rule is { Id.Length: > 0, Events.Count: > 0 }));
        });

    [Theory]
    [InlineData("amqps://one.test:5671,.,.test/host")]
    [InlineData("amqp://xn--\u00fc.test:5672")]
    public void Address_with_an_impossible_host_should_be_refused(string address)
        => Assert.Contains("must have the form", Assert.Throws<AdminException>(() => TargetAddress.Parse(TargetKind.Amqp, address)).Message, StringComparison.Ordinal);

    [Fact]
    public void Address_of_a_target_should_have_ports_and_no_password_or_be_refused() => Fuzz(
        Inputs("amqps://one.test:5671,two.test/host", ["amqp://", ",", ":", "@", "/", "\\", "?", "[::1]", "%2f", "0", "65536", ".", "-", "\u00fc", "\u3002", "xn--"]),
        input => input.Length * 20,
        input =>
        {
            try
            {
                Assert.All(TargetAddress.Parse(TargetKind.Amqp, input).Servers, server => Assert.True(server is { Port: > 0, UserInfo: "", IdnHost.Length: > 0 }));
            }
            catch (AdminException error)
            {
                throw S3Error.InvalidArgument.Because(error.Message);
            }
        });
}
