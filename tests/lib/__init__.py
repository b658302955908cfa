"""What several test scripts share."""
