using System.Text;
using Google.Protobuf;
using Predastore.Actors.Lifecycle;
using Predastore.Actors.Metadata;
using Predastore.Http.Settings;

namespace Predastore.Http.Tests.Fuzz;

/// <content>The rules of lifecycles and websites.</content>
public sealed partial class FuzzSpecs
{
    [Fact]
    public void Lifecycle_rules_should_mean_the_same_as_the_document_that_is_kept() => Fuzz(
        Inputs("<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><And><Prefix>logs/of/the/last/years/</Prefix><ObjectSizeLessThan>9</ObjectSizeLessThan></And></Filter><Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>",
            ["<Rule>", "</Rule>", "<ID/>", "<ID>a</ID>", "<Prefix> </Prefix>", "&#13;", "&#1;",
                "<Tag><Key>k</Key><Value> </Value></Tag>", "<Date>2030-01-01T00:00:00Z</Date>",
                "<Transition><StorageClass>GLACIER</StorageClass></Transition>", "4294967296"]),
        input => input.Length * 8,
        input =>
        {
            byte[] document = Encoding.UTF8.GetBytes(input);
            LifecycleRules rules = LifecycleDocument.Read(document);
            byte[] kept = LifecycleDocument.WithIds(document, rules);
            Assert.Null(Record.Exception(() => Assert.Equal(rules, LifecycleDocument.Read(kept))));
            var bucket = new BucketRow
            {
                Documents = { [LifecycleOf.RulesDocument] = rules.ToByteString(),
                    [LifecycleOf.ClientDocument] = ByteString.CopyFrom(kept) },
            };
            Assert.Equal(rules, LifecycleOf.Rules(bucket));
        });

    [Fact]
    public void Website_rules_should_redirect_to_a_host_name_or_be_refused() => Fuzz(
        Inputs("<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument><RoutingRules><RoutingRule><Condition><KeyPrefixEquals>old/</KeyPrefixEquals></Condition><Redirect><HostName>www.example.com</HostName></Redirect></RoutingRule></RoutingRules></WebsiteConfiguration>",
            ["<RoutingRule>", "</RoutingRule>", "<Redirect/>", "<ReplaceKeyPrefixWith>n</ReplaceKeyPrefixWith>", "<ReplaceKeyWith/>", "<HttpRedirectCode>302</HttpRedirectCode>", "<Protocol>http</Protocol>", "<RedirectAllRequestsTo/>", "&#10;"]),
        input => input.Length * 2,
        input =>
        {
            if (WebsiteDocument.Read(Encoding.UTF8.GetBytes(input)).RuleFor("old/page", 0) is not { } rule)
                return;
            Assert.InRange(rule.To.Code, 300, 399);
            Assert.DoesNotContain((rule.To.Host ?? "").Split('/')[0], c => c is '@' or '\\');
            Assert.All(rule.To.Host + rule.To.TargetFor("old/page", rule.Prefix), c => Assert.InRange(c, '!', '~'));
        });
}
