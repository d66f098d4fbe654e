# The resources of the AWS provider that scripts/terraform.sh tests.
# scripts/terraform.sh applies round 1, then round 2, and expects an empty plan after each.
terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}

variable "endpoint" { type = string }
variable "round" { type = number }

provider "aws" {
  region = "ap-southeast-2"
  endpoints {
    s3        = var.endpoint
    s3control = var.endpoint
    iam       = var.endpoint
    sts       = var.endpoint
  }
  default_tags {
    tags = { round = var.round, "only-in-${var.round}" = "yes" }
  }
}

resource "aws_s3_bucket" "site" {
  bucket = "site"
}

resource "aws_s3_bucket" "logs" {
  bucket        = "logs"
  force_destroy = true
}

resource "aws_s3_bucket" "vault" {
  bucket              = "vault"
  object_lock_enabled = true
}

resource "aws_s3_bucket_versioning" "site" {
  bucket = aws_s3_bucket.site.id
  versioning_configuration {
    status     = var.round == 1 ? "Enabled" : "Suspended"
    mfa_delete = "Disabled"
  }
}

resource "aws_s3_bucket_object_lock_configuration" "vault" {
  bucket = aws_s3_bucket.vault.id
  rule {
    default_retention {
      mode = "GOVERNANCE"
      days = var.round
    }
  }
}

resource "aws_s3_bucket_ownership_controls" "logs" {
  bucket = aws_s3_bucket.logs.id
  rule {
    object_ownership = "ObjectWriter"
  }
}

resource "aws_s3_bucket_public_access_block" "vault" {
  bucket              = aws_s3_bucket.vault.id
  block_public_acls   = true
  block_public_policy = var.round == 2
}

resource "aws_s3_bucket_acl" "logs" {
  bucket = aws_s3_bucket_ownership_controls.logs.bucket
  acl    = "log-delivery-write"
}

resource "aws_s3_bucket_logging" "site" {
  bucket        = aws_s3_bucket.site.id
  target_bucket = aws_s3_bucket_acl.logs.bucket
  target_prefix = "round-${var.round}/"
}

resource "aws_s3_bucket_cors_configuration" "site" {
  bucket = aws_s3_bucket.site.id
  cors_rule {
    allowed_methods = ["GET", "PUT"]
    allowed_origins = ["https://app.example.com"]
    max_age_seconds = 100 * var.round
  }
}

resource "aws_s3_bucket_website_configuration" "site" {
  bucket = aws_s3_bucket.site.id
  index_document {
    suffix = "index.html"
  }
  routing_rule {
    condition {
      http_error_code_returned_equals = "404"
    }
    redirect {
      host_name               = "app.example.com/v${var.round}"
      replace_key_prefix_with = "#/"
    }
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "vault" {
  bucket = aws_s3_bucket.vault.id
  rule {
    bucket_key_enabled = var.round == 2
    apply_server_side_encryption_by_default {
      sse_algorithm = var.round == 1 ? "AES256" : "aws:kms"
    }
  }
}

resource "aws_s3_bucket_request_payment_configuration" "site" {
  bucket = aws_s3_bucket.site.id
  payer  = "BucketOwner"
}

resource "aws_s3_bucket_lifecycle_configuration" "logs" {
  bucket = aws_s3_bucket.logs.id
  rule {
    id     = "all"
    status = "Enabled"
    filter {}
    abort_incomplete_multipart_upload {
      days_after_initiation = var.round
    }
    noncurrent_version_expiration {
      noncurrent_days = 7
    }
  }
  rule {
    id     = "tagged"
    status = "Enabled"
    filter {
      and {
        prefix = "tmp/"
        tags   = { kind = "scratch" }
      }
    }
    transition {
      days          = 30
      storage_class = "STANDARD_IA"
    }
    expiration {
      days = 60 * var.round
    }
  }
}

resource "aws_s3_bucket_notification" "vault" {
  bucket = aws_s3_bucket.vault.id
  queue {
    queue_arn     = "arn:aws:sqs:ap-southeast-2:123456789012:hook"
    events        = ["s3:ObjectCreated:*"]
    filter_prefix = "round-${var.round}/"
  }
}

resource "aws_s3_bucket_policy" "site" {
  bucket = aws_s3_bucket.site.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { AWS = aws_iam_user.app.arn }
      Action    = "s3:GetObject"
      Resource  = "${aws_s3_bucket.site.arn}/round-${var.round}/*"
    }]
  })
}

# Round 1 has the old form of a rule. The buckets of the remote have no versioning, like this one.
resource "aws_s3_bucket_replication_configuration" "logs" {
  bucket = aws_s3_bucket.logs.id
  role   = aws_iam_role.job.arn
  dynamic "rule" {
    for_each = var.round == 1 ? ["old/"] : []
    content {
      prefix = rule.value
      status = "Enabled"
      destination {
        bucket = "arn:aws:s3:::dr/copies"
      }
    }
  }
  dynamic "rule" {
    for_each = var.round == 2 ? ["all"] : []
    content {
      id     = rule.value
      status = "Enabled"
      filter {}
      delete_marker_replication { status = "Enabled" }
      existing_object_replication { status = "Enabled" }
      destination {
        bucket = "arn:aws:s3:::dr/copies"
        metrics { status = "Enabled" }
      }
    }
  }
  dynamic "rule" {
    for_each = var.round == 2 ? ["tagged"] : []
    content {
      id       = rule.value
      priority = 2
      status   = "Enabled"
      filter {
        and {
          prefix = "in/"
          tags   = { keep = "yes", colour = "red" }
        }
      }
      delete_marker_replication { status = "Disabled" }
      source_selection_criteria {
        sse_kms_encrypted_objects { status = "Enabled" }
      }
      destination {
        bucket        = "arn:aws:s3:::dr/copies-cold"
        storage_class = "GLACIER"
        encryption_configuration { replica_kms_key_id = "arn:aws:kms:us-east-1:123456789012:alias/aws/s3" }
      }
    }
  }
}

resource "aws_s3_object" "note" {
  bucket  = aws_s3_bucket.logs.id
  key     = "note.txt"
  content = "round ${var.round}"
}

locals {
  reading = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "s3:GetObject", Resource = "arn:aws:s3:::site/round-${var.round}/*" }]
  })
}

resource "aws_iam_policy" "reading" {
  name   = "reading"
  policy = local.reading
}

resource "aws_iam_policy" "boundary" {
  name   = "boundary"
  policy = local.reading
}

resource "aws_iam_user" "app" {
  name                 = "app"
  permissions_boundary = aws_iam_policy.boundary.arn
}

resource "aws_iam_access_key" "app" {
  user   = aws_iam_user.app.name
  status = var.round == 1 ? "Active" : "Inactive"
}

resource "aws_iam_user_policy" "app" {
  name   = "own"
  user   = aws_iam_user.app.name
  policy = local.reading
}

resource "aws_iam_group" "readers" {
  name = "readers"
}

resource "aws_iam_user_group_membership" "app" {
  user   = aws_iam_user.app.name
  groups = [aws_iam_group.readers.name]
}

resource "aws_iam_group_policy_attachment" "readers" {
  group      = aws_iam_group.readers.name
  policy_arn = aws_iam_policy.reading.arn
}

resource "aws_iam_role" "job" {
  name                 = "job"
  permissions_boundary = aws_iam_policy.boundary.arn
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { AWS = aws_iam_user.app.arn } }]
  })
}

resource "aws_iam_role_policy_attachment" "job" {
  role       = aws_iam_role.job.name
  policy_arn = aws_iam_policy.reading.arn
}

# Nobody signs in, so no node connects to it.
resource "aws_iam_openid_connect_provider" "login" {
  url            = "https://login.test"
  client_id_list = ["app"]
}
